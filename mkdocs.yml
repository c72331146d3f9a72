# The manual as a website. `./dev docs` builds it; `./dev lint` fails on a broken link or anchor,
# and on a page that is in neither `nav` nor `not_in_nav`.
site_name: Paceline
site_description: A high-availability cluster manager for Linux
site_dir: build/site
strict: true
use_directory_urls: false
exclude_docs: /man/
not_in_nav: |
  /readme.md
  # For developers. docs/internals/index.md lists these pages.
  /internals/
  /style.md
  /reference/formats.md
hooks: [tools/site_hooks.py]

theme:
  name: material
  font: false  # The site loads nothing from other hosts.
  features: [navigation.tabs, navigation.sections, search.highlight, content.code.copy]

extra_css: [site.css]

plugins:
  - search:
      # Split at punctuation too, or "(STONITH)" would not match "STONITH".
      separator: '[\s\-,:;!?=()"`/]+|\.(?!\d)'

markdown_extensions:
  - pymdownx.superfences
  - toc: {permalink: true}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

extra:
  generator: false
  # Files outside docs/ that are pages of the site too.
  included:
    readme.md: README.md
    reference/benchmarks.md: bench/RESULTS.md
    reference/changelog.md: CHANGELOG.md
    reference/security-policy.md: SECURITY.md
    internals/architecture.md: ARCHITECTURE.md
    internals/contributing.md: CONTRIBUTING.md
    internals/tests.md: tests/README.md
    internals/benchmarks.md: bench/README.md
  # Most readers are operators, so a match in the guide counts most. The first prefix that fits
  # applies. Pages with the weight 0 are left out of the search.
  search_weights:
    guide/split-brain.md: 3  # Its title has "quorum" too.
    guide/fencing-details.md: 2
    guide/: 4
    reference/commands.md: 0.1  # Every command name is a heading there.
    reference/changelog.md: 0.2
    reference/formats.md: 0.2
    reference/: 1
    internals/: 0.2
    style.md: 0.2
    readme.md: 0

nav:
  - Home: index.md
  - Guide:
      - Getting started:
          - guide/first-cluster.md
          - guide/first-failover.md
          - guide/first-changes.md
          - guide/concepts.md
      - Running services:
          - guide/services.md
          - guide/site-files.md
          - guide/dns-resolver.md
          - guide/nat-gateway.md
          - guide/haproxy.md
          - guide/postgresql.md
          - guide/wordpress.md
          - guide/own-service-kinds.md
      - Coming from other tools:
          - guide/tutorial.md
          - guide/migration-from-pacemaker.md
          - guide/coming-from-keepalived.md
      - Setting up a cluster:
          - guide/install.md
          - guide/init.md
          - guide/witness.md
          - guide/ansible.md
          - guide/fencing.md
          - guide/two-nodes-and-quorum.md
          - guide/tuning.md
      - Operation:
          - guide/everyday-commands.md
          - guide/patching.md
          - guide/nodes.md
          - guide/backup-and-restore.md
          - guide/upgrading.md
          - guide/yaml-configuration.md
      - When something breaks:
          - guide/troubleshooting.md
          - guide/split-brain.md
          - guide/history.md
      - Watching a cluster:
          - guide/monitoring.md
          - guide/web-ui.md
      - Larger setups:
          - guide/shared-storage.md
          - guide/multi-site.md
          - guide/bundles.md
          - guide/remote-nodes.md
      - Trying things out:
          - guide/foresee.md
          - guide/lab.md
  - Reference:
      - reference/glossary.md
      - Commands:
          - reference/commands.md
          - reference/command-behaviour.md
          - reference/differences-from-pcs.md
          - reference/foresee.md
      - Services:
          - reference/services.md
          - reference/checks.md
          - reference/service-commands.md
          - reference/service-files.md
          - reference/postgresql.md
      - Configuration:
          - reference/options.md
          - reference/settings.md
          - reference/files.md
      - Behaviour:
          - reference/failures.md
          - guide/fencing-details.md
          - reference/timers.md
          - reference/agents.md
          - reference/security.md
      - Monitoring:
          - reference/problems.md
          - reference/log-codes.md
          - reference/monitoring.md
      - Interfaces:
          - reference/api-service.md
          - reference/python-api.md
          - reference/recipes.md
      - Support:
          - reference/platforms.md
          - reference/packages.md
          - reference/upgrades.md
          - reference/limits.md
          - reference/benchmarks.md
          - reference/changelog.md
          - reference/security-policy.md
