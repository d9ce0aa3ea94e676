import java.net.URI;
import java.net.http.*;
import java.nio.file.*;
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** MirrorMaker 2 copies a node with schemas, queues and a connector to Kafka and to a second node, under the same names. */
final class MirrorMakerScenario {
    private static final int HTTP_PORT_DISTANCE = 300;
    private static final String RABBIT = "/rabbitmq/api";
    private static final List<String> USER_TOPICS = List.of("orders", "tuned", "source-lines", "queue.jobs", "_schemas");
    private static final List<String> DEFINITIONS = List.of("_actorbroker-queues", "_actorbroker-connect-configs");

    private final HttpClient http = HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).version(HttpClient.Version.HTTP_1_1).build();
    private final Path work;
    private final Cluster source;
    private final Cluster target;
    private final Cluster kafka;

    MirrorMakerScenario(Path work, int port) {
        this.work = work;
        source = new Cluster("deploy/local-cluster", work.resolve("mm-source"), port, 1);
        target = new Cluster("deploy/local-cluster", work.resolve("mm-target"), port + 1, 1);
        kafka = new Cluster(System.getProperty("launcher"), work.resolve("mm-kafka"), port + 2, 1);
    }

    void run() throws Exception {
        start();
        fillSource();
        fillTarget();
        plantDefinitions();
        var before = describeTarget();
        var mirrorMaker = startMirrorMaker();
        try {
            Checks.check("mirrormaker: Kafka accepts every setting that is not read-only", this::checkSettings);
            Checks.check("mirrormaker: every user's topic arrives in Kafka", () -> checkTopics(kafka));
            Checks.check("mirrormaker: every user's topic arrives in a second cluster", () -> checkTopics(target));
            Checks.check("mirrormaker: it skips the services' topics", this::checkSkipped);
            Checks.check("mirrormaker: it moves a user's group, and no service's", this::checkGroups);
            Checks.check("mirrormaker: it cannot write definitions that it finds in Kafka", this::checkRejected);
            Checks.check("mirrormaker: the second cluster's own state is unchanged", () -> {
                Checks.requireEqual("the state", before, describeTarget());
                return before.size() + " facts";
            });
        } finally {
            mirrorMaker.destroyForcibly().waitFor();
            for (var cluster : List.of(kafka, source, target)) {
                cluster.stop();
            }
        }
    }

    private void start() throws Exception {
        kafka.start("auto.create.topics.enable=false", "offsets.topic.num.partitions=1");
        for (var cluster : List.of(source, target)) {
            cluster.start("console.listener=127.0.0.1:{port+" + HTTP_PORT_DISTANCE + "}", "connect.allowed-paths=" + work);
        }
        for (var cluster : List.of(source, target, kafka)) {
            cluster.awaitInSync();
        }
    }

    private void fillSource() throws Exception {
        source.createTopic("orders", 1, 1, Map.of());
        source.createTopic("tuned", 1, 1, Map.of("flush.mode", "interval", "segment.bytes", "65536", "retention.ms", "777777777"));
        call(source, "POST", "/registry/subjects/orders-value/versions", "{'schema':'{\\'type\\':\\'string\\'}'}");
        declareQueue(source, "jobs", 3);
        declareQueue(source, "invoices", 0);
        call(source, "DELETE", RABBIT + "/queues/%2F/invoices", null);
        declareQueue(source, "fed", 0);
        call(source, "POST", RABBIT + "/bindings/%2F/e/amq.kafka.orders/q/fed", "{'routing_key':'#'}");
        startConnector(source, "source");
        try (var producer = source.producer(Map.of())) {
            for (int number = 0; number < 20; number++) {
                producer.send(new ProducerRecord<>(number % 2 == 0 ? "orders" : "tuned", "key", "value " + number)).get();
            }
        }
        source.set("tuned", "confluent.value.schema.validation", "true");
        source.admin.alterConsumerGroupOffsets("billing", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(10))).all().get();
    }

    private void fillTarget() throws Exception {
        declareQueue(target, "invoices", 5);
        startConnector(target, "target");
    }

    /** Kafka gets the source's definitions as ordinary topics, as if MirrorMaker had copied them from an earlier release. */
    private void plantDefinitions() throws Exception {
        try (var producer = kafka.producer(Map.of())) {
            for (var topic : DEFINITIONS) {
                kafka.createTopic(topic, 1, 1, Map.of("cleanup.policy", "compact"));
                for (var record : source.readCommitted(topic)) {
                    producer.send(new ProducerRecord<>(topic, record.key(), record.value())).get();
                }
            }
        }
    }

    private Process startMirrorMaker() throws Exception {
        var settings = Files.writeString(work.resolve("mm2.properties"), """
            clusters = source, target, kafka
            source.bootstrap.servers = %s
            target.bootstrap.servers = %s
            kafka.bootstrap.servers = %s
            source->kafka.enabled = true
            source->target.enabled = true
            source->target.sync.group.offsets.enabled = true
            kafka->target.enabled = true
            kafka->target.topics = _actorbroker-.*
            kafka->target.tasks.max = 2
            replication.policy.class = org.apache.kafka.connect.mirror.IdentityReplicationPolicy
            emit.heartbeats.enabled = false
            emit.checkpoints.interval.seconds = 1
            sync.group.offsets.interval.seconds = 1
            offset.lag.max = 0
            offset.storage.partitions = 1
            status.storage.partitions = 1
            """.formatted(source.bootstrap, target.bootstrap, kafka.bootstrap)
            + Stream.of("", "checkpoints.topic.", "offset-syncs.topic.", "config.storage.", "offset.storage.", "status.storage.")
                .map(prefix -> prefix + "replication.factor = 1\n").collect(Collectors.joining()));
        return new ProcessBuilder(
                "java", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("mirrorMakerClasspath"),
                "-Dlog4j2.configurationFile=tests/Harness/apache-kafka/log4j2.properties",
                "org.apache.kafka.connect.mirror.MirrorMaker", settings.toString())
            .redirectErrorStream(true).redirectOutput(work.resolve("mm2.log").toFile()).start();
    }

    private String checkSettings() throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.TOPIC, "tuned");
        var settings = source.admin.describeConfigs(List.of(resource)).all().get().get(resource).entries().stream()
            .filter(entry -> !entry.isReadOnly()).collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
        var topic = new NewTopic("all-settings", 1, (short) 1).configs(settings);
        kafka.admin.createTopics(List.of(topic), new CreateTopicsOptions().validateOnly(true)).all().get();
        return settings.size() + " settings";
    }

    private String checkTopics(Cluster copy) throws Exception {
        for (var topic : USER_TOPICS) {
            var expected = contentOf(source, topic);
            Checks.require(!expected.isEmpty(), topic + " is empty in the source");
            Checks.eventually(() -> Checks.requireSameItems(topic, expected, contentOf(copy, topic)));
        }
        Checks.requireEqual("a setting that Kafka knows", "777777777", copy.setting("tuned", "retention.ms"));
        Checks.requireEqual("the source's own setting", "interval", source.setting("tuned", "flush.mode"));
        return USER_TOPICS.size() + " topics";
    }

    private String checkSkipped() throws Exception {
        var copied = kafka.admin.listTopics().names().get().stream().filter(name -> name.startsWith("_actorbroker"));
        Checks.requireEqual("the services' topics in Kafka", Set.copyOf(DEFINITIONS), copied.collect(Collectors.toSet()));
        return "only the planted ones exist";
    }

    private String checkGroups() throws Exception {
        Checks.eventually(() -> Checks.require(!offsetsOf(target, "billing").isEmpty(), "The group billing has not arrived"));
        var feed = source.admin.listGroups().all().get().stream().map(GroupListing::groupId)
            .filter(group -> group.startsWith("_actorbroker-queues-feed-")).findAny().orElseThrow();
        awaitLog("Unable to sync offsets for consumer group " + feed);
        Checks.requireEqual("the offsets of " + feed, Map.of(), offsetsOf(target, feed));
        return "billing";
    }

    private String checkRejected() throws Exception {
        for (var topic : DEFINITIONS) {
            awaitLog("Cannot append to internal topic " + topic);
        }
        return DEFINITIONS.size() + " topics";
    }

    private List<String> describeTarget() throws Exception {
        var facts = new ArrayList<>(List.of(
            call(target, "GET", "/connect/connectors", null), call(target, "GET", RABBIT + "/queues?columns=name,messages", null)));
        facts.addAll(contentOf(target, "_actorbroker-queues"));
        facts.add(target.setting("_actorbroker-queues", "flush.mode"));
        return facts;
    }

    private void declareQueue(Cluster cluster, String name, int messages) throws Exception {
        call(cluster, "PUT", RABBIT + "/queues/%2F/" + name, "{'durable':true}");
        for (int number = 0; number < messages; number++) {
            var message = "{'routing_key':'%s','payload':'%d','properties':{}}".formatted(name, number);
            call(cluster, "POST", RABBIT + "/exchanges/%2F/amq.default/publish", message);
        }
    }

    private void startConnector(Cluster cluster, String name) throws Exception {
        var file = Files.writeString(work.resolve(name + ".txt"), "a line\n");
        var topic = name + "-lines";
        cluster.createTopic(topic, 1, 1, Map.of());
        var settings = "{'connector.class':'FileStreamSource','file':'%s','topic':'%s'}".formatted(file, topic);
        call(cluster, "PUT", "/connect/connectors/" + name + "/config", settings);
        Checks.eventually(() -> Checks.requireEqual("lines in " + topic, 1, contentOf(cluster, topic).size()));
    }

    private void awaitLog(String text) throws Exception {
        var log = work.resolve("mm2.log");
        Checks.eventually(() -> Checks.require(Files.readString(log).contains(text), "MirrorMaker has not logged: " + text));
    }

    /** @param body JSON in which single quotes are double quotes; null for none. */
    private String call(Cluster cluster, String method, String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + (cluster.port + HTTP_PORT_DISTANCE) + path))
            .header("Content-Type", "application/json").timeout(Checks.TIMEOUT)
            .method(method, HttpRequest.BodyPublishers.ofString(body == null ? "" : body.replace('\'', '"')));
        var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        Checks.require(response.statusCode() < 300, method + " " + path + " returned " + response.statusCode() + ": " + response.body());
        return response.body();
    }

    private static List<String> contentOf(Cluster cluster, String topic) throws Exception {
        return cluster.readCommitted(topic).stream().map(record -> record.key() + "=" + record.value()).toList();
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsetsOf(Cluster cluster, String group) throws Exception {
        return cluster.admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    }
}
