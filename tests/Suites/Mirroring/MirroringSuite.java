import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Starts both clusters and runs the scenarios. The script `run` passes the options as system properties, and stops the clusters. */
public final class MirroringSuite {
    public static void main(String[] arguments) {
        var only = List.of(System.getProperty("only").split(","));
        if (!List.of("mirrormaker", "migration", "faults", "divergence").containsAll(only)) {
            System.err.println("Unknown scenario in " + only + ". Use mirrormaker, migration, faults or divergence.");
            System.exit(2);
        }

        var work = Path.of(System.getProperty("work"));
        int port = Integer.getInteger("port");
        if (only.contains("mirrormaker")) {
            Checks.attempt("mirrormaker", new MirrorMakerScenario(work, port + 2 * Cluster.NODES)::run);
        }
        if (only.equals(List.of("mirrormaker"))) {
            System.exit(Checks.summarize());
        }

        var source = new Cluster(System.getProperty("launcher"), work.resolve("kafka"), port, Cluster.NODES);
        var target = new Cluster("deploy/local-cluster", work.resolve("actorbroker"), port + Cluster.NODES, Cluster.NODES);
        Checks.log("seed " + Long.getLong("seed"));
        if (Checks.attempt("start", () -> start(source, target))) {
            if (only.contains("migration")) {
                Checks.attempt("migration", new MigrationScenario(source, target, Duration.ofSeconds(Long.getLong("maxPause")))::run);
            }
            if (only.contains("faults")) {
                var random = new Random(Long.getLong("seed"));
                Checks.attempt("faults", new FaultScenario(source, target, Integer.getInteger("rounds"), random)::run);
            }
            if (only.contains("divergence")) {
                Checks.attempt("divergence", new DivergenceScenario(source, target)::run);
            }
        }
        System.exit(Checks.summarize());
    }

    private static void start(Cluster source, Cluster target) throws Exception {
        target.start("log.cleaner.backoff.ms=1000", "cluster.flapping.limit=0");
        source.start("log.cleaner.backoff.ms=1000", "log.cleaner.dedupe.buffer.size=8388608", "offsets.topic.num.partitions=3",
            "transaction.state.log.num.partitions=3", "broker.session.timeout.ms=6000", "broker.heartbeat.interval.ms=500",
            "controlled.shutdown.enable=false",
            // A killed broker forgets a log start offset that it has not checkpointed.
            "log.initial.task.delay.ms=100", "log.flush.start.offset.checkpoint.interval.ms=200");
        target.awaitInSync();
        source.awaitInSync();
        Checks.log("both clusters are running");
    }
}
