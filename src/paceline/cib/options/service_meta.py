"""The meta attributes that record a service and an end-to-end check. The scheduler ignores them."""

SERVICE = "paceline-service"
KIND, RESOURCES, OPTIONS = f"{SERVICE}-kind", f"{SERVICE}-resources", f"{SERVICE}-options"
CHECK = "paceline-check"
CHECK_INTERVAL, CHECK_TIMEOUT = f"{CHECK}-interval", f"{CHECK}-timeout"
CHECK_HOST, CHECK_STRICT = f"{CHECK}-host", f"{CHECK}-strict"
SERVICE_META = frozenset(
    {SERVICE, KIND, RESOURCES, OPTIONS}
    | {CHECK, CHECK_INTERVAL, CHECK_TIMEOUT, CHECK_HOST, CHECK_STRICT}
)
