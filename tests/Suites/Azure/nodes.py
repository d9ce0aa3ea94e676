"""The settings of the suite's nodes, and how clients reach them."""
import secrets

KEY = secrets.token_urlsafe(24)

# The distance from a node's Kafka port, and from its HTTP port in the fault harness.
AMQP_DISTANCE, AMQP_DISTANCE_FROM_HTTP = 350, 50
SETTINGS = {
    "amqp.listener": f"127.0.0.1:{{port+{AMQP_DISTANCE}}}",
    "azure.keys.suite": KEY,
    "share.coordinator.state.topic.num.partitions": 3,
}


def connection_string(port):
    return f"Endpoint=sb://127.0.0.1:{port};SharedAccessKeyName=suite;SharedAccessKey={KEY};UseDevelopmentEmulator=true"
