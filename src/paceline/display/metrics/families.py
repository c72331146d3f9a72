"""Metrics as values, and as text. Source: Prometheus' "Exposition formats", version 0.0.4."""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from paceline.model.text.plain_text import as_plain_text
from paceline.model.values.histogram import Counted
from paceline.model.values.json import Json

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"
_ESCAPES = str.maketrans({"\\": r"\\", '"': r"\"", "\n": r"\n"})

Labels = Mapping[str, str]


class Sample(NamedTuple):
    """One series; `suffix` follows its family's name."""

    labels: Labels
    value: float
    suffix: str = ""


class Family(NamedTuple):
    """All series of one name; `kind` is gauge, counter or histogram."""

    name: str
    kind: str
    help: str
    samples: tuple[Sample, ...]


def gauge(name: str, text: str, series: float | Iterable[tuple[Labels, float]]) -> Family:
    """Return a family of one value, or of many. Of equal labels the first counts."""
    found: dict[tuple[str, ...], Sample] = {}
    for labels, value in series if isinstance(series, Iterable) else [({}, series)]:
        found.setdefault(tuple(labels.values()), Sample(labels, value))
    return Family(name, "gauge", text, tuple(found.values()))


def counter(name: str, text: str, value: float) -> Family:
    """Return a family of a value that only grows."""
    return Family(name, "counter", text, (Sample({}, value),))


def histogram(name: str, text: str, counted: Counted) -> Family:
    """Return a family of durations, in seconds."""
    samples = (
        *(Sample({"le": str(ms / 1000)}, count, "_bucket") for ms, count in counted.at_most),
        Sample({"le": "+Inf"}, counted.total, "_bucket"),
        Sample({}, counted.sum_ms / 1000, "_sum"),
        Sample({}, counted.total, "_count"),
    )
    return Family(name, "histogram", text, samples)


def metric_lines(families: Iterable[Family]) -> Iterator[str]:
    """Yield the lines that Prometheus reads."""
    for name, kind, text, samples in families:
        if samples:
            yield f"# HELP {name} {text}"
            yield f"# TYPE {name} {kind}"
        for labels, value, suffix in samples:
            pairs = ",".join(f'{key}="{_label(labels[key])}"' for key in sorted(labels))
            yield f"{name}{suffix}{pairs and f'{{{pairs}}}'} {_number(value)}"


def metric_records(families: Iterable[Family]) -> list[Json]:
    """Return each series; values are text, as in Prometheus' own JSON, because of `+Inf`."""
    return [
        {"name": family.name + suffix, "labels": labels, "value": _number(value)}
        for family in families
        for labels, value, suffix in family.samples
    ]


def _label(value: str) -> str:
    """Return a label's value. The format has no escape for a control character but newline."""
    return as_plain_text(value).translate(_ESCAPES)


def _number(value: float) -> str:
    text = str(float(value)).removesuffix(".0")
    return {"inf": "+Inf", "-inf": "-Inf"}.get(text, text)
