"""Lints and renders the chart, and has a real Kubernetes API server validate the results. No pod runs. See `run`."""
import base64
import contextlib
import json
import os
import secrets
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import yaml

ROOT = Path(__file__).resolve().parents[3]
CHART = str(ROOT / "deploy/helm/actorbroker")
sys.path.insert(0, str(ROOT / "tests/Harness"))
from free_port import free_port

SECURED = {"tls": {"secretName": "tls"}, "sasl": {"enabled": True, "users": [{"name": "shop", "secretName": "shop"}]}}
VALUES = {
    "defaults": {},
    "one-node": {"brokers": {"replicas": 1}, "controllers": {"replicas": 1}, "http": {"enabled": False}, "scaling": {"guard": False}},
    "secured": SECURED | {
        "external": {"enabled": True, "host": "kafka-{id}.example.com", "annotations": {"dns": "kafka-{id}.example.com"}},
        "amqp": {"enabled": True, "type": "LoadBalancer", "annotations": {"dns": "amqp.example.com"}},
        "mqtt": {"enabled": True, "websocket": True, "type": "LoadBalancer", "annotations": {"dns": "mqtt.example.com"}},
        "stomp": {"enabled": True, "websocket": True, "type": "LoadBalancer", "annotations": {"dns": "stomp.example.com"}},
        "http": {"type": "LoadBalancer", "hosts": ["console.example.com"]},
        "apply": {"topics": [{"name": "orders"}], "env": [{"name": "PASSWORD", "value": "secret"}]}},
    "usual": SECURED | {
        "enabled": True, "image": {"digest": "sha256:" + "0" * 64}, "commonLabels": {"team": "shop"}, "podLabels": {"tier": "data"},
        "serviceAccount": {"create": True, "name": "archive", "annotations": {"role": "archive"}}, "amqp": {"enabled": True},
        "racks": {"enabled": True, "kubectlImage": "kubectl:local"}, "networkPolicy": {"enabled": True, "clients": [{"podSelector": {}}]},
        "ingress": {"enabled": True, "className": "web", "hosts": [{"host": "a.example"}, {"host": "b.example", "service": "registry"}]}},
    "separate": {
        "controllers": {"separate": True, "storage": {"className": "fast"}}, "workers": {"replicas": 2}, "brokers": {"replicas": 12},
        "racks": {"enabled": True, "kubectlImage": "kubectl:local"},
        "external": {"enabled": True, "type": "NodePort", "allowAnonymous": True},
        "tuning": "akka.cluster.gossip-interval = 200ms\n",
        "image": {"pullSecrets": ["registry"]}, "config": {"log.retention.bytes": 10_000_000_000, "auto.create.topics.enable": False},
        "extraVolumes": [{"name": "plugins", "emptyDir": {}}], "extraVolumeMounts": [{"name": "plugins", "mountPath": "/plugins"}]},
}
REJECTED = [
    ({"ingress": {"enabled": True, "hosts": [{"host": "a.example"}]}}, "ingress.allowAnonymous"),
    (SECURED | {"ingress": {"enabled": True}}, "ingress.hosts"),
    ({"podLabels": {"app.kubernetes.io/name": "other"}}, "selects its pods"),
    ({"serviceAccount": {"annotations": {"role": "archive"}}}, "requires serviceAccount.create"),
    ({"broker": {"replicas": 5}}, "'broker' not allowed"),
    ({"tuning": {"akka": {"loglevel": "DEBUG"}}}, "/tuning"),
    ({"controllers": {"replicas": 2}}, "/controllers/replicas"),
    ({"brokers": {"replicas": 2}}, "at least controllers.replicas"),
    ({"replication": {"factor": 2}}, "below replication.factor"),
    ({"http": {"type": "LoadBalancer"}}, "without a login"),
    ({"amqp": {"enabled": True, "type": "NodePort"}}, "queues without a login"),
    ({"mqtt": {"enabled": True, "type": "NodePort"}}, "MQTT without a login"),
    ({"mqtt": {"websocket": True}}, "requires mqtt.enabled"),
    ({"stomp": {"enabled": True, "type": "NodePort"}}, "STOMP without a login"),
    ({"stomp": {"websocket": True}}, "requires stomp.enabled"),
    ({"azure": {"keys": [{"name": "shop", "secretName": "bus"}]}}, "require amqp.enabled"),
    ({"amqp": {"enabled": True}, "azure": {"port443": True}}, "requires tls.secretName"),
    ({"external": {"enabled": True, "type": "NodePort"}}, "without authentication"),
    (SECURED | {"external": {"enabled": True, "host": "kafka.example.com"}}, "its own DNS name"),
    ({"sasl": {"users": SECURED["sasl"]["users"]}}, "requires sasl.enabled"),
    ({"racks": {"enabled": True}}, "racks.kubectlImage"),
    ({"apply": {"schemas": [{"subject": "a"}]}, "http": {"enabled": False}}, "require http.enabled"),
    ({"apply": {"schemas": [{"subject": "a", "file": "a.avsc"}]}}, "cannot read the files"),
    ({"apply": {"schemas": [{"subject": "a", "versions": [{"file": "a.avsc"}]}]}}, "cannot read the files"),
    ({"apply": {"prune": True}}, "no effect without a list"),
    (SECURED | {"apply": {"users": [], "prune": True}}, "would delete the users"),
]


def run(*command, text=None, fails=False):
    """Returns the output, or the error output of a command that must fail. A warning counts as a failure."""
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=120, check=False)
    assert (done.returncode != 0) == fails and (fails or "Warning" not in done.stderr), f"{command}: {done.stdout[-500:]}{done.stderr}"
    return done.stderr if fails else done.stdout


def template(values, version="1.34.0", **options):
    return run("helm", "template", "kafka", CHART, "--kube-version", version, "-f", "-", text=json.dumps(values), **options)


def render(values, **options):
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(template(values, **options)) if one}


def node_of(objects, name="kafka-actorbroker"):
    return objects["StatefulSet", name]["spec"]["template"]["spec"]["containers"][0]


def pods_of(objects):
    return [one["spec"]["template"] for (kind, _), one in objects.items() if kind == "StatefulSet"]


def settings_of(objects, name="kafka-actorbroker"):
    return {one["name"].removeprefix("ACTORBROKER__"): one.get("value") for one in node_of(objects, name)["env"]}


def helm(namespace, values, *flags, **options):
    command = ["helm", "upgrade", "--install", "--reset-values", "actorbroker", CHART, "-n", namespace, *flags]
    return run(*command, "-f", "-", text=json.dumps(values), **options)


def create_namespace(name):
    run("kubectl", "create", "namespace", name)
    run("kubectl", "label", "namespace", name, "pod-security.kubernetes.io/warn=restricted")
    run("kubectl", "-n", name, "create", "serviceaccount", "default")
    return name


def hooks_of(namespace):
    hooks = yaml.safe_load_all(run("helm", "get", "hooks", "-n", namespace, "actorbroker"))
    return {one["metadata"]["name"]: one for one in hooks if one}


def the_chart_passes_lint():
    for values in VALUES.values():
        run("helm", "lint", "--strict", CHART, "-f", "/dev/stdin", text=json.dumps(values))


def the_generated_files_are_current():
    run(str(ROOT / "deploy/helm/generate"), "--check")


def the_chart_has_the_products_version():
    chart = yaml.safe_load(Path(CHART, "Chart.yaml").read_text())
    assert f"<Version>{chart['appVersion']}</Version>" in (ROOT / "Directory.Build.props").read_text(), "update Chart.yaml"
    assert chart["version"] == chart["appVersion"]


def the_usual_values_apply() -> None:
    assert not render(VALUES["usual"] | {"enabled": False})
    objects = render(VALUES["usual"])
    assert all(one["metadata"]["labels"]["team"] == "shop" for one in objects.values())
    brokers = objects["StatefulSet", "kafka-actorbroker"]["spec"]
    assert brokers["selector"] == render({})["StatefulSet", "kafka-actorbroker"]["spec"]["selector"]
    assert brokers["template"]["metadata"]["labels"].items() >= {("team", "shop"), ("tier", "data")}
    assert brokers["template"]["spec"]["serviceAccountName"] == "archive"
    assert objects["ServiceAccount", "archive"]["metadata"]["annotations"] == {"role": "archive"}
    assert objects["ClusterRoleBinding", "kafka-actorbroker.default"]["subjects"][0]["name"] == "archive"
    assert node_of(objects)["image"].endswith("@sha256:" + "0" * 64)
    assert settings_of(objects)["CONSOLE__HOSTS"].endswith(",a.example,b.example")
    rules = objects["Ingress", "kafka-actorbroker"]["spec"]["rules"]
    assert [rule["http"]["paths"][0]["backend"]["service"]["port"]["name"] for rule in rules] == ["console", "registry"]
    _, clients, _ = objects["NetworkPolicy", "kafka-actorbroker"]["spec"]["ingress"]
    served = {port["containerPort"] for port in node_of(objects)["ports"] if port["name"] not in ("cluster", "metrics")}
    assert {port["port"] for port in clients["ports"]} == served and clients["from"] == [{"podSelector": {}}]


def the_values_of_an_earlier_chart_render_the_same() -> None:
    assert render(dict.fromkeys(["enabled", "serviceAccount", "commonLabels", "podLabels", "ingress", "networkPolicy"])) == render({})
    assert render({"stomp": None, "tuning": None}) == render({})


def unsafe_values_are_rejected():
    for values, message in REJECTED:
        error = template(values, fails=True)
        assert message in error, f"{values}: {error}"


def kubernetes_accepts_all_objects_at_the_restricted_level():
    namespace = create_namespace("valid")
    apply = ["kubectl", "-n", namespace, "apply", "--dry-run=server", "--validate=strict", "-f"]
    run(*apply, str(ROOT / "deploy/kubernetes"))
    for values in VALUES.values():
        run(*apply, "-", text=template(values))
    run(*apply, "-", text=template({"racks": {"enabled": True}}, version="1.35.0"))


def replication_fits_the_brokers():
    for name, expected in ("defaults", ("3", "2")), ("one-node", ("1", "1")):
        settings = settings_of(render(VALUES[name]))
        assert (settings["TOPICS__DEFAULT_REPLICATION_FACTOR"], settings["TOPICS__DEFAULTS__MIN__INSYNC__REPLICAS"]) == expected


def adding_a_broker_restarts_no_pod():
    before, after = (render(VALUES["secured"] | {"brokers": {"replicas": count}})["StatefulSet", "kafka-actorbroker"] for count in (3, 5))
    assert before["spec"]["template"] == after["spec"]["template"]


def every_node_mounts_the_tuning_file() -> None:
    assert ("ConfigMap", "kafka-actorbroker-tuning") not in render({})
    pods = pods_of(render(VALUES["separate"]))
    assert len(pods) == 3
    for pod in pods:
        mount, = (one for one in pod["spec"]["containers"][0]["volumeMounts"] if one["name"] == "tuning")
        assert (mount["mountPath"], mount["subPath"]) == ("/etc/actorbroker/conf.d/tuning.conf", "tuning.conf")
        assert {"name": "tuning", "configMap": {"name": "kafka-actorbroker-tuning"}} in pod["spec"]["volumes"]


def a_tuning_file_arrives_unchanged() -> None:
    text = '  # Zürich <a> & {{ b }}\r\n---\n\tactorbroker.node.rack = ${?RACK}\nakka.loglevel = "IN\\u0046O"\n\n'
    namespace = create_namespace("tuning")
    with tempfile.NamedTemporaryFile(suffix=".conf") as file:
        Path(file.name).write_bytes(text.encode())
        helm(namespace, {}, "--set-file", f"tuning={file.name}")
    stored = json.loads(run("kubectl", "-n", namespace, "get", "configmap", "actorbroker-tuning", "-o", "json"))
    assert stored["data"] == {"tuning.conf": text}, stored["data"]


def a_changed_tuning_file_restarts_every_pod() -> None:
    first, same, changed = (pods_of(render(VALUES["separate"] | {"tuning": f"akka.loglevel = {level}"}))
                            for level in ("INFO", "INFO", "DEBUG"))
    assert first == same
    assert all(before != after for before, after in zip(first, changed, strict=True))


def an_upgrade_waits_between_pods_on_every_version():
    assert node_of(render({"minReadySeconds": 12}, version="1.33.0"))["readinessProbe"]["successThreshold"] == 4
    objects = render({"minReadySeconds": 12})
    assert objects["StatefulSet", "kafka-actorbroker"]["spec"]["minReadySeconds"] == 12
    assert "successThreshold" not in node_of(objects)["readinessProbe"]


def separate_roles_get_their_own_ids_and_addresses():
    objects = render(VALUES["separate"])
    settings = settings_of(objects, "kafka-actorbroker-worker")
    assert settings["NODE__ROLES"] == "worker"
    assert settings["CLUSTER__VOTERS"].startswith("1000@kafka-actorbroker-controller-1000.kafka-actorbroker-controller:9093,1001@")
    assert objects["Service", "kafka-actorbroker-11-external"]["spec"]["ports"][0]["nodePort"] == 30103
    assert objects["ConfigMap", "kafka-actorbroker"]["data"]["kafka-actorbroker-11.properties"].strip().endswith("}:30103")
    assert "log.retention.bytes=10000000000" in node_of(objects)["args"]


def anonymous_access_is_announced_and_ends_with_sasl():
    namespace = create_namespace("notes")
    assert "actorbroker-http, where it can also run connectors" in helm(namespace, {}, "--dry-run=server").split("NOTES:")[1]
    assert "WARNING" not in helm(namespace, SECURED, "--dry-run=server").split("NOTES:")[1]
    for values in SECURED, {"http": {"enabled": False}}:
        assert "CONSOLE__ALLOW_REMOTE_ANONYMOUS" not in settings_of(render(values))


def mqtt_is_off_by_default_and_uses_the_tls_secret():
    assert ("Service", "kafka-actorbroker-mqtt") not in render({})
    for values, expected in (({"mqtt": {"enabled": True}}, {"LISTENER": 1883}),
                             ({"mqtt": {"enabled": True, "websocket": True}}, {"LISTENER": 1883, "WEBSOCKET_LISTENER": 9001}),
                             (VALUES["secured"], {"TLS_LISTENER": 8883, "WEBSOCKET_TLS_LISTENER": 9443})):
        objects = render(values)
        listeners = {name.removeprefix("MQTT__"): value for name, value in settings_of(objects).items() if name.startswith("MQTT__")}
        assert listeners == {name: f"0.0.0.0:{port}" for name, port in expected.items()}, listeners
        assert {one["port"] for one in objects["Service", "kafka-actorbroker-mqtt"]["spec"]["ports"]} == set(expected.values())


def stomp_is_off_by_default_and_uses_the_tls_secret() -> None:
    assert ("Service", "kafka-actorbroker-stomp") not in render({})
    for values, expected in (({"stomp": {"enabled": True}}, {"LISTENER": 61613}),
                             ({"stomp": {"enabled": True, "websocket": True}}, {"LISTENER": 61613, "WEBSOCKET_LISTENER": 15674}),
                             (VALUES["secured"], {"TLS_LISTENER": 61614, "WEBSOCKET_TLS_LISTENER": 15673})):
        objects = render(values)
        listeners = {name.removeprefix("STOMP__"): value for name, value in settings_of(objects).items() if name.startswith("STOMP__")}
        assert listeners == {name: f"0.0.0.0:{port}" for name, port in expected.items()}, listeners
        assert {one["port"] for one in objects["Service", "kafka-actorbroker-stomp"]["spec"]["ports"]} == set(expected.values())


def amqp_is_off_by_default_and_uses_the_tls_secret():
    assert ("Service", "kafka-actorbroker-amqp") not in render({})
    plain = {"amqp": {"enabled": True}, "http": {"enabled": False}}
    for values, expected in (plain, {"LISTENER": 5672}), (VALUES["secured"], {"TLS_LISTENER": 5671, "MANAGEMENT_LISTENER": 15672}):
        objects = render(values)
        listeners = {name.removeprefix("AMQP__"): value for name, value in settings_of(objects).items() if name.startswith("AMQP__")}
        assert listeners == {name: f"0.0.0.0:{port}" for name, port in expected.items()}, listeners
        assert {one["port"] for one in objects["Service", "kafka-actorbroker-amqp"]["spec"]["ports"]} == set(expected.values())
    assert "kafka-actorbroker-amqp" in settings_of(render(VALUES["secured"]))["CONSOLE__HOSTS"].split(",")


def azure_keys_come_from_secrets():
    keys = [{"name": "shop", "secretName": "bus"}, {"name": "audit", "secretName": "bus", "secretKey": "audit"}]
    objects = render(VALUES["secured"] | {"azure": {"keys": keys, "port443": True}})
    settings = settings_of(objects)
    assert settings["AZURE__KEYS"] == "shop:$(AZURE_KEY_0),audit:$(AZURE_KEY_1)", settings
    assert settings["AZURE__ADMINISTRATION_LISTENER"] == "0.0.0.0:8443"
    variables = objects["StatefulSet", "kafka-actorbroker"]["spec"]["template"]["spec"]["containers"][0]["env"]
    sources = [one["valueFrom"]["secretKeyRef"] for one in variables if one["name"].startswith("AZURE_KEY_")]
    assert sources == [{"name": "bus", "key": "key"}, {"name": "bus", "key": "audit"}], sources
    assert {"name": "https", "port": 443, "targetPort": 8443} in objects["Service", "kafka-actorbroker-amqp"]["spec"]["ports"]


def declarations_get_a_job():
    assert ("Job", "kafka-actorbroker-apply") not in render({})
    objects = render({"apply": {"topics": [{"name": "orders"}], "users": [{"name": "a", "password": "${env:A}"}], "prune": True}})
    declared = yaml.safe_load(objects["ConfigMap", "kafka-actorbroker"]["data"]["apply.yaml"])
    assert declared == {"topics": [{"name": "orders"}], "users": [{"name": "a", "password": "${env:A}"}]}
    assert "--prune" in objects["Job", "kafka-actorbroker-apply"]["spec"]["template"]["spec"]["containers"][0]["args"]
    objects = render(SECURED | {"apply": {"acls": [], "prune": True}})
    assert yaml.safe_load(objects["ConfigMap", "kafka-actorbroker"]["data"]["apply.yaml"]) == {"acls": []}
    assert ("Job", "kafka-actorbroker-apply") in objects


def monitoring_covers_every_node_and_alert():
    objects = render(VALUES["separate"] | {"monitoring": {"serviceMonitor": True, "alerts": True, "labels": {"release": "prometheus"}}})
    monitor = objects["ServiceMonitor", "kafka-actorbroker"]
    scraped = [name for (kind, name), one in objects.items() if kind == "Service"
               and monitor["spec"]["selector"]["matchLabels"].items() <= one["metadata"]["labels"].items()
               and monitor["spec"]["endpoints"][0]["port"] in [port["name"] for port in one["spec"]["ports"]]]
    assert sorted(scraped) == sorted(name for kind, name in objects if kind == "StatefulSet")
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    assert objects["PrometheusRule", "kafka-actorbroker"]["spec"] == yaml.safe_load((ROOT / "deploy/prometheus/alerts.yml").read_text())


def each_installation_gets_its_own_secret_and_keeps_it():
    def secret(namespace):
        return json.loads(run("kubectl", "-n", namespace, "get", "secret", "actorbroker", "-o", "json"))["data"]

    for namespace in "first", "second":
        helm(create_namespace(namespace), {})
    first, second = secret("first"), secret("second")
    assert first["cluster-id"] != second["cluster-id"] and first["cookie"] != second["cookie"]
    assert len(base64.urlsafe_b64decode(base64.b64decode(first["cluster-id"]) + b"==")) == 16
    helm("first", {"minReadySeconds": 1})
    run("helm", "uninstall", "-n", "first", "actorbroker")
    helm("first", {})
    assert secret("first") == first
    assert not [name for kind, name in render({}) if kind == "Secret"]


def only_a_drained_cluster_scales_down():
    namespace = create_namespace("scaling")
    scale = ["kubectl", "-n", namespace, "scale", "statefulset", "actorbroker"]
    helm(namespace, {"brokers": {"replicas": 5}})
    assert hooks_of(namespace)["actorbroker-drain"]["metadata"]["annotations"]["helm.sh/hook"] == "pre-rollback"
    until("the policy is active", [*scale, "--replicas=4", "--dry-run=server"], succeeds=False)
    assert "may hold replicas" in run(*scale, "--replicas=4", fails=True)
    run("kubectl", "-n", namespace, "patch", "statefulset", "actorbroker", "-p", '{"spec":{"replicas":4}}', fails=True)
    for replicas in 0, 5, 6:
        run(*scale, f"--replicas={replicas}", "--dry-run=server")
    helm(namespace, {}, "--no-hooks")
    drain = hooks_of(namespace)["actorbroker-drain"]
    assert "pre-upgrade" in drain["metadata"]["annotations"]["helm.sh/hook"]
    assert drain["spec"]["template"]["spec"]["containers"][0]["args"][:4] == ["cluster", "--decommission", "--keep", "0,1,2"]
    run("kubectl", "-n", namespace, "create", "--dry-run=server", "--validate=strict", "-f", "-", text=json.dumps(drain))
    helm(namespace, {"brokers": {"replicas": 5}}, "--no-hooks")
    admit = hooks_of(namespace)["actorbroker-admit"]["spec"]["template"]["spec"]["containers"][0]
    assert admit["args"][:5] == ["cluster", "--decommission", "--cancel", "--id", "3,4"]


def upgrades_that_would_break_the_cluster_are_rejected():
    namespace = create_namespace("upgrades")
    helm(namespace, {})
    assert "cannot change" in helm(namespace, {"controllers": {"separate": True}}, fails=True)
    assert "one step per upgrade" in helm(namespace, {"tls": {"secretName": "tls"}}, fails=True)
    assert "Only a new cluster gets the user admin" in helm(namespace, {"sasl": {"enabled": True}}, fails=True)
    for mode in "accept", "prefer", "required":
        values = {"tls": {"secretName": "tls", "betweenNodes": mode}}
        helm(namespace, values)
    status = json.dumps({"status": {"replicas": 3, "readyReplicas": 2, "currentRevision": "a", "updateRevision": "a"}})
    run("kubectl", "-n", namespace, "patch", "statefulset", "actorbroker", "--subresource=status", "-p", status)
    assert "Only 2 of 3 brokers are ready" in helm(namespace, values, fails=True)
    helm(namespace, values | {"allowDegradedUpgrade": True})


def until(what, command, succeeds=True):
    deadline = time.monotonic() + 120
    while (subprocess.run(command, capture_output=True, check=False).returncode == 0) != succeeds:
        assert time.monotonic() < deadline, f"timed out waiting until {what}"
        time.sleep(0.3)


@contextlib.contextmanager
def api_server():
    """Runs etcd and kube-apiserver on loopback, and points kubectl and helm to them."""
    store = free_port(1, 2)
    peer, port = store + 1, store + 2
    logs = ROOT / "artifacts/helm"
    logs.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as stack:
        def start(*command):
            log = stack.enter_context((logs / f"{command[0]}.log").open("w"))
            stack.callback(stack.enter_context(subprocess.Popen(command, cwd=directory, stdout=log, stderr=log)).kill)

        token = secrets.token_hex(16)
        Path(directory, "tokens.csv").write_text(f"{token},admin,1,system:masters\n")
        run("openssl", "genrsa", "-out", f"{directory}/accounts.key", "2048")
        start("etcd", "--unsafe-no-fsync", f"--listen-client-urls=http://127.0.0.1:{store}",
              f"--advertise-client-urls=http://127.0.0.1:{store}", f"--listen-peer-urls=http://127.0.0.1:{peer}")
        start("kube-apiserver", f"--etcd-servers=http://127.0.0.1:{store}", "--cert-dir=.", "--bind-address=127.0.0.1",
              f"--secure-port={port}", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--token-auth-file=tokens.csv",
              "--service-cluster-ip-range=10.0.0.0/24", "--service-account-key-file=accounts.key",
              "--service-account-signing-key-file=accounts.key", "--service-account-issuer=https://kubernetes.default.svc")
        os.environ.update(KUBECONFIG=f"{directory}/kubeconfig", KUBECACHEDIR=f"{directory}/cache", NO_PROXY="127.0.0.1")
        server = [f"--server=https://127.0.0.1:{port}", f"--certificate-authority={directory}/apiserver.crt"]
        run("kubectl", "config", "set-cluster", "local", *server)
        run("kubectl", "config", "set-credentials", "admin", f"--token={token}")
        run("kubectl", "config", "set-context", "local", "--cluster=local", "--user=admin")
        run("kubectl", "config", "use-context", "local")
        until(f"the API server is ready; see {logs}", ["kubectl", "get", "--raw", "/readyz"])
        yield


def main():
    checks = [
        the_chart_passes_lint, the_generated_files_are_current, the_chart_has_the_products_version, unsafe_values_are_rejected,
        kubernetes_accepts_all_objects_at_the_restricted_level, replication_fits_the_brokers, adding_a_broker_restarts_no_pod,
        separate_roles_get_their_own_ids_and_addresses, anonymous_access_is_announced_and_ends_with_sasl, declarations_get_a_job,
        monitoring_covers_every_node_and_alert, each_installation_gets_its_own_secret_and_keeps_it, only_a_drained_cluster_scales_down,
        upgrades_that_would_break_the_cluster_are_rejected, an_upgrade_waits_between_pods_on_every_version,
        the_usual_values_apply, the_values_of_an_earlier_chart_render_the_same, stomp_is_off_by_default_and_uses_the_tls_secret,
        every_node_mounts_the_tuning_file, a_tuning_file_arrives_unchanged, a_changed_tuning_file_restarts_every_pod,
        amqp_is_off_by_default_and_uses_the_tls_secret, azure_keys_come_from_secrets, mqtt_is_off_by_default_and_uses_the_tls_secret]
    failed = 0
    with api_server():
        for check in checks:
            try:
                check()
                print("ok", check.__name__.replace("_", " "), flush=True)
            except (AssertionError, LookupError):
                failed += 1
                print("FAILED", check.__name__.replace("_", " "), traceback.format_exc(), sep="\n", flush=True)
    print(f"{len(checks) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
