namespace ActorBroker.Cli.Completion;

/// <summary>The top-level commands by task, in the order of the help.</summary>
internal static class CommandGroups
{
    public static (string Title, string[] Commands)[] All =>
    [
        ("Get started", ["start", "demo", "contexts", "completion"]),
        ("Work with topics and records",
            ["topics", "produce", "consume", "share-consume", "sql", "schemas", "get-offsets", "delete-records"]),
        ("Manage consumers and transactions", ["groups", "share-groups", "streams-groups", "transactions"]),
        ("Connect other systems", ["connectors", "connect", "queues", "mqtt"]),
        ("Configure", ["apply", "export", "configs", "features", "client-metrics"]),
        ("Secure", ["users", "acls", "audit", "quotas", "tokens", "certificates"]),
        ("Operate a cluster", ["cluster", "quorum", "reassign", "elect", "log-dirs", "service"]),
        ("Back up and migrate", ["backup", "restore", "links", "storage"]),
        ("Diagnose", ["status", "doctor", "top", "losses", "bundle", "api-versions", "dump-log"]),
        ("Measure and test",
            ["perf-produce", "perf-consume", "e2e-latency", "verify-producer", "verify-consumer", "verify-share-consumer"]),
    ];

    public static IEnumerable<string> Names => All.SelectMany(static group => group.Commands);

    /// <summary>Gets the examples of the commands that are not in the <see cref="Verbs.VerbCatalog"/>.</summary>
    public static string[] Examples =>
    [
        "start --data-dir data --listener localhost:9092",
        "demo",
        "produce orders --file orders.csv",
        "consume orders --last 10",
        "consume orders --since 15m --follow",
        "consume orders --to-end --json",
        "consume orders --search timeout",
        "consume orders --key customer-17",
        "share-consume orders -g workers",
        "sql 'SELECT COUNT(*) FROM orders'",
        "get-offsets orders --time earliest",
        "delete-records --offset-json-file offsets.json",
        "connect worker.properties shop.json",
        "apply --file cluster.yaml --dry-run",
        "export --file cluster.yaml",
        "elect --election-type preferred --all-topic-partitions",
        "audit --since yesterday --until today",
        "audit --search 'orders deleted'",
        "certificates create --out certs --hosts localhost",
        "restore --dir /backups/shop -t orders",
        "storage random-uuid",
        "storage format --config server.properties --cluster-id $CLUSTER_ID",
        "storage info --config server.properties",
        "storage import --from kafka-logs --to data --dry-run",
        "storage export --from data --to kafka-logs --dry-run",
        "storage repair --data-dir data --partition orders-0 --dry-run",
        "storage recover-metadata --data-dir data --dry-run",
        "storage accept-loss --data-dir data --dry-run",
        "service install",
        "service uninstall",
        "service run",
        "status --data-dir data --wait",
        "doctor -b localhost:9092",
        "top --limit 20",
        "bundle --data-dir data",
        "api-versions -b localhost:9092",
        "dump-log --files data/orders-0/00000000000000000000.log --print-data-log",
        "perf-produce -t load --num-records 1000000 --record-size 100 --throughput -1",
        "perf-consume -t load --num-records 1000000",
        "e2e-latency -t load --num-records 10000 --producer-acks all --record-size 100",
        "verify-producer -t numbers --max-messages 100",
        "verify-consumer -t numbers --group-id checker",
        "verify-share-consumer -t numbers --group-id checker",
        "completion bash",
    ];
}
