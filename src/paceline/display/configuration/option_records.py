"""What the cluster's options are, for programs: in the two forms that pcs has."""

from paceline.cib.options.cluster_options import CLUSTER_OPTIONS, ClusterOption
from paceline.model.values.json import Json


def described_options() -> Json:
    """Return the record of `property describe --output-format=json`."""
    described: list[Json] = [
        {
            **_common(option),
            "type": "select" if option.choices else option.kind.value,
            "enum_values": list(option.choices) or None,
            "required": False,
            "deprecated": False,
            "deprecated_by": [],
            "deprecated_desc": None,
            "unique_group": None,
            "reloadable": False,
        }
        for option in CLUSTER_OPTIONS
        if not option.is_recent
    ]
    managed = [option.name for option in CLUSTER_OPTIONS if option.is_managed]
    return {"properties_metadata": described, "readonly_properties": managed}


def defined_options() -> Json:
    """Return the record of `property get_cluster_properties_definition`: what people may set."""
    return {
        option.name: {
            **_common(option),
            "type": "enum" if option.choices else option.kind.value,
            "readable_name": option.name,
            "source": "paceline",
            **({"enum": list(option.choices)} if option.choices else {}),
        }
        for option in CLUSTER_OPTIONS
        if not option.is_recent and not option.is_managed
    }


def _common(option: ClusterOption) -> dict[str, Json]:
    return {
        "name": option.name,
        "shortdesc": option.description,
        "longdesc": "",
        "default": option.default,
        "advanced": option.is_advanced,
    }
