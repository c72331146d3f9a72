"""The compressed form in which a plan is transmitted: its actions in separate pieces.

A plan with thousands of actions is about a megabyte, and decoding that at once would block the
event loop. So the scheduler's process compresses the actions in pieces. The coordinator forwards
those unopened, and each member decodes them one at a time when it applies the plan.
"""

import zlib
from collections.abc import Iterator

import msgspec
from msgspec import Struct

from paceline.model.plan import Plan, PlannedAction
from paceline.replica.steps import in_portions

PIECE_ACTIONS = 100
"""Actions per piece. Fewer would compress badly, and more would take too long to decode."""
PIECE_BYTES_MAX = 64 * 1024 * 1024
"""The limit for a decompressed piece, against corrupt input. A real piece is far smaller."""


class PackedPlan(Struct, frozen=True, gc=False, kw_only=True):
    """The parts of a plan that are needed to execute it.

    `head` is the plan without its actions and placements. `pieces` hold its `count` actions.
    """

    head: Plan = Plan()
    count: int = 0
    pieces: tuple[bytes, ...] = ()


_ENCODER = msgspec.msgpack.Encoder()
_DECODER: msgspec.msgpack.Decoder[tuple[PlannedAction, ...]] = msgspec.msgpack.Decoder(
    tuple[PlannedAction, ...]
)


def pack_plan(plan: Plan) -> PackedPlan:
    """Compress a plan for transmission. Its placements are dropped."""
    return PackedPlan(
        head=msgspec.structs.replace(plan, actions=(), placements=()),
        count=len(plan.actions),
        pieces=tuple(
            zlib.compress(_ENCODER.encode(portion), 1)
            for portion in in_portions(plan.actions, PIECE_ACTIONS)
        ),
    )


def open_piece(piece: bytes) -> tuple[PlannedAction, ...]:
    """Decode the actions of one piece. Raises ValueError if it is corrupt."""
    try:
        return _DECODER.decode(zlib.decompressobj().decompress(piece, PIECE_BYTES_MAX))
    except (zlib.error, msgspec.MsgspecError) as problem:
        raise ValueError(f"no actions: {problem}") from problem


def actions_of(plan: PackedPlan) -> Iterator[PlannedAction]:
    """Yield all actions, decoding one piece at a time."""
    for piece in plan.pieces:
        yield from open_piece(piece)
