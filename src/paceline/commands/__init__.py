"""The handlers of all commands. Begin with `dispatch/table.py`, which gives each command's module.

Most are where their name suggests: `pcs constraint order` is in `constraint/order.py`.

    resource constraint stonith cluster quorum status config booth doctor history tune     folders
    acl alert client completion description dr host node property qdevice storage tag     files
    agent_log foresee logs overview release upgrade why
    init service  commands that are made of other commands
    problems    the input of `paceline.problems`, and acknowledgements
    monitoring  what programs read of a node, and who may
    tools       Pacemaker's programs (`crm_mon`, ...), a file each, named as they are called

They stand on what all of them use, from the bottom up:

    request     what a command is given: arguments, options, the configuration
    dispatch    from a command line to its handler, and the rendering of the result
    peers       the other nodes: who they are, asking them, what is wrong between them
    corosync    corosync.conf: its options, the file, the same file on all nodes

How things look is in `paceline.display`, what the cluster would do in `paceline.foresight`.

One command from typing to answer, `pcs property set maintenance-mode=true`:

1. `cli/main.py` sends the arguments to the API service. With `-f FILE`, and where no service
   answers, the same happens from step 3 on in the user's own process (`cli/local.py`).
2. `api/command_server.py` identifies the user, and forks a process for the command.
3. `run_words` in `dispatch/run.py` finds the command and its options: `property` leads to
   the one module that has to be loaded, by a row in `dispatch/table.py`.
4. Its handler, `set_properties` in `property.py`, gets what was asked (`Request`) and the outside
   (`Ports`; `runtime/wiring.py` makes them).
5. It calls `edit_cib` in `request/edit.py`: that reads the configuration, lets the handler change
   it, checks all of it, pushes it, and begins again where somebody else was faster. What the
   cluster makes of it is in `ARCHITECTURE.md`, "The way of a change".
6. What was found is shown as lines (`dispatch/rendering.py`), the text of the `Outcome` too; an
   error makes the exit status 1.

To add a command:

1. Write a handler: a plain function `handler(request, ports) -> Outcome` (`request/contract.py`).
   It never prints:

   - text for standard output is returned: `Outcome(text=...)`;
   - what is found goes to `request.findings` (`error`, `warn`, `deprecate`, `inform`). All problems
     are collected first, then `request.findings.stop_if_errors()` ends the request once.
     `is_forceable=True` makes an error one that `--force` turns into a warning;
   - a single problem that ends everything: `raise refusal(code, message)`; arguments that make no
     sense: `raise UsageError()` (shows the usage) or `raise UsageError("message")`;
   - lines that must be seen while it works go to `request.progress(text)`, questions to
     `request.ask(prompt, is_secret)`;
   - what may take a second is done `with request.waits.saying(what)`; calls to the daemon, to other
     nodes, to services and to other programs say so by themselves;
   - one that shows something has JSON too (`request/output_format.py`).

2. Declare it: a `Command(words=..., handler=..., needs=..., right=..., help=..., ...)` in the
   module's `COMMANDS` tuple. `right` is what its caller must be allowed (`paceline.model.rights`).
   Help, man page and completion are made from that; `./dev manual` regenerates the pages.
3. Give its name a row in `dispatch/table.py`, if no row leads to the module yet. Nothing is
   registered by import: the row alone says which module is loaded. Tests compare both.
4. Add an example to `dispatch/examples.txt`. Help shows it, and a test runs it.

A command that is made of other commands (`init`, `service add`) runs them with `request/steps.py`,
and asks with `request/questions.py`. One that changes something in order to change it back uses
`request/temporary_change.py`.

To add an option: name it in the command's `options` as help is to show it, `force` or
`group=<group id>`, and ask for it: `request.has("force")`, `request.value("group")`.

To add a reason to `why`: `causes_of` in `scheduler/explain/causes.py` finds reasons, and each has
its sentence in `display/reasons/causes.py`.

To add a rule of the scheduler: begin with a case that shows it (`tests/scheduler/cases`); the
phase it belongs to is found from `scheduler/__init__.py`. A new phase is called by `decide`
in `scheduler/run.py`.

To add a class of agents: name it in `STANDARDS` in `model/values/agent_name.py`, find its agents in
`adapters/agents/metadata.py`, and run them: for the cluster by `_run_agent` in
`adapters/executor/runner.py`, for a person by `_command` in `adapters/agents/manual_run.py`.
"""
