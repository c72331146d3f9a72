"""The README's commands on two fresh nodes with BMCs, and then a pulled plug."""

from paceline.lab import layout
from paceline.lab.demo.scene import ACTIVE, CLIENT, NODES, PASSWORD, VIRTUAL_ADDRESS, Scene
from paceline.lab.demo.troubles import other_node
from paceline.lab.machines import controller

PROGRAMS = ("ipmi_sim", "ipmitool", "fence_ipmilan")
"""What these chapters need beside the lab's own programs."""
WAIT_SECONDS = 120
_PAGE = "/var/www/html/index.html"
_FETCH = f"curl -s -m 2 http://{VIRTUAL_ADDRESS}/"


def play_init(scene: Scene) -> None:
    """Make a fenced cluster with one command."""
    stage = scene.stage
    stage.chapter("The short way: paceline init")
    stage.say(
        """
        These are two fresh nodes. Each has a BMC, through which the other node can switch it off.
        On a terminal, init asks for the passwords and the BMCs. Here, options give the answers.
        """
    )
    for node in NODES:
        stage.shell(node, f"echo hacluster:{PASSWORD} | chpasswd")
    stage.shell(ACTIVE, f"echo {PASSWORD} >/root/password; echo {controller.PASSWORD} >/root/bmc")
    bmcs = ",".join(f"{node}={layout.controller_of(node)}" for node in NODES)
    stage.shell(
        ACTIVE,
        f"paceline init {' '.join(NODES)} --password-file /root/password --fencing ipmi \\\n"
        f"    --fence-address {bmcs} --fence-user {controller.USER}"
        " --fence-password-file /root/bmc",
        expect=(f"https://{ACTIVE}:2224/",),
        means="The cluster runs, with fencing. The lines with + are the commands that init ran.",
    )


def play_service(scene: Scene) -> None:
    """Add the web server and its address."""
    stage = scene.stage
    stage.chapter("The short way: paceline service add")
    stage.say("Each node's web page names the node, so that you can see which one answers.")
    for node in NODES:
        stage.shell(node, f'echo "served by $HOSTNAME" >{_PAGE}')
    stage.shell(
        ACTIVE,
        f"paceline service add web --address {VIRTUAL_ADDRESS}/24 --stateless",
        expect=("Service 'web' is running",),
        means="Apache runs on both nodes, and one of them has the virtual IP.",
    )
    stage.say(
        """
        The warning is there because the lab has no gateway. Paceline also warns if the site's
        files differ between the nodes. The page names its node on purpose, so we exclude it.
        """
    )
    stage.shell(ACTIVE, f"paceline service files exclude web {_PAGE}")
    _wait_for_successor(scene, ACTIVE)
    stage.shell(ACTIVE, "paceline service list", expect=(r"^web\s+web\s+running",))


def play_pulled_plug(scene: Scene) -> None:
    """Take the power from the active node and its BMC."""
    stage = scene.stage
    stage.chapter("Pull the plug")
    page = stage.until(CLIENT, _FETCH, expect=(r"^served by worker\d$",))
    lost = page.split()[-1]
    survivor = other_node(lost)
    stage.say(f"{lost} loses power, and so does its BMC. So {survivor} cannot fence it.")
    with stage.fail_over(
        f"pulled plug on {lost} and its BMC, stateless address",
        scene.watch_page,
        "no fencing is needed, and Apache already runs",
    ):
        scene.crash(lost)
        stage.until(CLIENT, _FETCH, expect=(f"served by {survivor}",), seconds=WAIT_SECONDS)
    stage.say(f"Meanwhile, {survivor} tries to reach the BMC. That takes 20 s to time out.")
    stage.until(
        survivor,
        "paceline overview",
        expect=("1. DANGER", f"paceline stonith confirm {lost}"),
        seconds=WAIT_SECONDS,
        means="The site is up. A service with data would wait for that confirmation.",
    )
    scene.boot(lost)
    _wait_for_successor(scene, survivor)
    stage.say(f"{lost} has power again, and has rejoined. The address stays until you move it.")
    with stage.fail_over(f"planned move back to {lost}, stateless address", scene.watch_page):
        stage.shell(survivor, f"paceline service move web {lost}", expect=(f"running on {lost}",))
    _wait_for_successor(scene, survivor)
    stage.until(
        survivor,
        "paceline history",
        expect=("added the web service web", f"moved from {lost}", f"move web to {lost}"),
    )


def _wait_for_successor(scene: Scene, node: str) -> None:
    scene.stage.until(
        node,
        "paceline service show web",
        expect=(r"worker\d can take it over at once", r"can fail over to worker\d"),
        seconds=WAIT_SECONDS,
        is_shown=False,
    )
