namespace ActorBroker.Cli.Verbs;

/// <summary>The verbs of the commands whose actions are also flags.</summary>
internal static class VerbCatalog
{
    private const string Node = "data-dir config properties";
    private const string Moves = "dry-run cancel max-moves throttle allow-fewer-racks yes";
    private const string Clients = "client ip user-defaults client-defaults ip-defaults";

    private const string Reset =
        "topic all-topics to-earliest to-latest to-current to-offset shift-by to-datetime by-duration from-file dry-run execute";

    private const string Grants =
        "allow-principal deny-principal allow-host deny-host operation producer consumer idempotent resource-pattern-type";

    private const string Entities = "entity-type entity-name entity-default topic broker broker-logger group client-metrics user "
        + $"broker-defaults {Clients}";

    public static Verb[] VerbsOf(string command) => command switch
    {
        "topics" =>
        [
            new("create orders payments -p 3", "topic...", "partitions replication-factor replica-assignment config if-not-exists"),
            new("list 'shop-.*'", "topic", "exclude-internal deleted"),
            new("describe orders", "topic...",
                "topic-id if-exists exclude-internal under-replicated-partitions unavailable-partitions under-min-isr-partitions "
                + "at-min-isr-partitions topics-with-overrides lines"),
            new("alter orders -p 6", "topic...", $"partitions replication-factor replica-assignment if-exists {Moves}"),
            new("delete orders payments", "topic...", "if-exists topic-id exclude-internal purge yes"),
            new("undelete orders --as orders-old", "topic", "topic-id as allow-offline"),
            new("protect orders payments", "topic..."),
            new("unprotect orders", "topic..."),
            new("restore orders --dry-run", "topic", "topic-id replication-factor config dry-run"),
        ],
        "groups" =>
        [
            .. GroupVerbs("live wait-ms "),
            .. PauseVerbs(),
            new("skip billing -t orders:0 --to dlq.orders", "group", "topic through to dry-run wait-ms yes"),
        ],
        "share-groups" => [.. GroupVerbs(), .. PauseVerbs()],
        "streams-groups" =>
        [
            .. GroupVerbs(),
            new("reset-application word-count --execute", "group", $"internal-topic yes {Reset}"),
        ],
        "transactions" =>
        [
            new("list --state Ongoing", Options: "state producer-id duration-filter transactional-id-pattern"),
            new("describe payments-1", "transactional-id"),
            new("describe-producers orders --partition 0", "topic", "partition broker-id"),
            new("find-hanging orders", "topic", "partition broker-id max-transaction-timeout"),
            new("abort orders --partition 0 --start-offset 42", "topic",
                "partition start-offset producer-id producer-epoch coordinator-epoch"),
        ],
        "cluster" =>
        [
            new("describe --tree", Options: "tree") { Description = "Show the nodes and their health." },
            new("cluster-id"),
            new("list-endpoints"),
            new("in-sync 2 --wait-ms 60000", "in-sync", "wait-ms"),
            new("rebalance --dry-run", Options: $"leaders-only {Moves}"),
            new("decommission 4,5", "id", $"keep {Moves}"),
            new("maintenance 2", "id", "allow-offline cancel dry-run yes"),
            new("unregister 4", "id", "yes"),
            new("unregister-controller 4", "id", "yes"),
        ],
        "quorum" =>
        [
            new("describe --replication", Options: "status replication") { IsDefault = true },
            new("add 4", "add"),
            new("remove 4", "remove", "controller-directory-id unregister"),
            new("remove-controller 4", "controller-id", "controller-directory-id unregister"),
        ],
        "configs" =>
        [
            new("describe -t orders --all", Options: $"all lines {Entities}"),
            new("alter -t orders --add-config retention.ms=3d", Options: $"add-config add-config-file delete-config yes {Entities}"),
            new("diff", Options: Node),
            new("show 2 --key failure-detector", "node", $"all key {Node}"),
            new("check tuning.conf --strict", "config...", $"strict set {Node}"),
        ],
        "client-metrics" =>
        [
            new("list"),
            new("describe producers", "name"),
            new("alter producers --metrics org.apache.kafka.producer. --interval 60000", "name", "generate-name interval match metrics"),
            new("delete producers", "name...", "yes"),
        ],
        "features" =>
        [
            new("describe") { IsDefault = true },
            new("finalize --dry-run", Options: "dry-run yes"),
            new("upgrade share.version=1", "feature...", "release-version dry-run"),
            new("downgrade transaction.version=1 --dry-run", "feature...", "release-version unsafe dry-run yes"),
            new("disable share.version", "feature...", "unsafe dry-run yes"),
            new("version-mapping 4.0", "release-version"),
        ],
        "users" =>
        [
            new("list", "user"),
            new("add alice --produce-to orders", "user",
                "overwrite mechanism iterations password-file produce-to consume-from group transactional-id"),
            new("change-password alice", "user", "mechanism iterations password-file"),
            new("remove alice bob", "user...", "mechanism yes"),
        ],
        "acls" =>
        [
            new("list -t orders", Options: "principal resource-pattern-type"),
            new("add --allow-principal User:alice --producer -t orders", Options: Grants),
            new("remove --allow-principal User:alice --producer -t orders", Options: $"{Grants} yes"),
            new("why User:alice --operation Read -t orders", "principal", $"operation host {Node}"),
        ],
        "quotas" =>
        [
            new("list --user alice", Options: Clients) { Description = "Show the quotas." },
            new("set producer_byte_rate=1MiB --user alice", "set...", Clients),
            new("remove producer_byte_rate --user alice", "remove...", Clients),
            new("usage --user alice"),
        ],
        "losses" =>
        [
            new("list") { IsDefault = true },
            new("acknowledge 5f2c81d09ab3", "id...", "all"),
        ],
        "tokens" =>
        [
            new("create --renewer-principal User:scheduler", Options: "owner-principal renewer-principal max-life-time-period"),
            new("describe", Options: "owner-principal show-hmac"),
            new("renew --hmac $HMAC", Options: "hmac renew-time-period"),
            new("expire --hmac $HMAC", Options: "hmac expiry-time-period"),
        ],
        "reassign" =>
        [
            new("generate topics.json --broker-list 1,2,3", "topics-to-move-json-file", "broker-list disable-rack-aware"),
            new("execute plan.json --wait", "reassignment-json-file", "throttle replica-alter-log-dirs-throttle additional wait"),
            new("verify plan.json", "reassignment-json-file", "preserve-throttles wait"),
            new("cancel plan.json", "reassignment-json-file", "preserve-throttles"),
            new("list"),
        ],
        "log-dirs" =>
        [
            new("describe --topic-list orders") { IsDefault = true },
        ],
        "backup" =>
        [
            new("create --dir /backups/shop", Options: "acls users data-dir keep-points refer-to-tiered-segments new-series")
            {
                Description = "Back up a running cluster.",
            },
            new("verify --dir /backups/shop", Options: "point tiered-store"),
            new("list --store s3://backups/shop"),
        ],
        "contexts" =>
        [
            new("list"),
            new("set prod -b kafka-1:9093 --command-config prod.properties", "name", "bootstrap-server command-config"),
            new("use prod", "name"),
            new("unset"),
            new("delete prod", "name"),
        ],
        "queues" =>
        [
            new("list"),
            new("describe emails", "queue..."),
            new("create emails invoices --type quorum", "queue..."),
            new("delete emails --if-empty", "queue..."),
            new("purge emails", "queue..."),
            new("pause emails", "queue..."),
            new("resume emails", "queue..."),
            new("protect emails", "queue..."),
            new("unprotect emails", "queue..."),
            new("peek emails --max-messages 3", "queue"),
            new("replay emails.dead", "queue"),
            new("exchanges"),
            new("create-exchange events --type topic", "exchange..."),
            new("delete-exchange events", "exchange..."),
            new("bindings"),
            new("bind events --queue emails --routing-key 'order.*'", "exchange"),
            new("unbind events --queue emails --routing-key 'order.*'", "exchange"),
            new("policies"),
            new("set-policy short --pattern '^tmp' --argument max-length=1000", "policy"),
            new("delete-policy short", "policy..."),
            new("vhosts"),
            new("create-vhost staging", "vhost..."),
            new("delete-vhost staging", "vhost..."),
            new("connections"),
            new("disconnect '10.0.0.7:51234 -> 10.0.0.2:5672'", "connection..."),
            new("import definitions.json --dry-run", "file"),
            new("migrate http://admin@rabbit:15672 --follow", "source"),
            new("export"),
        ],
        "mqtt" =>
        [
            new("clients sensor", "search"),
            new("describe sensor-7", "client"),
            new("subscriptions sensor", "search"),
            new("retained 'sensors/#'", "filter"),
            new("disconnect sensor-7", "client..."),
            new("end-session sensor-7", "client..."),
            new("delete-retained sensors/7/state", "topic..."),
            new("import-users passwords.txt", "file"),
        ],
        "schemas" =>
        [
            new("list"),
            new("describe orders-value", "subject..."),
            new("get orders-value --version 2", "subject"),
            new("register orders-value --file order.avsc", "subject"),
            new("check orders-value --file order.avsc", "subject"),
            new("alter orders-value --compatibility FULL", "subject..."),
            new("delete orders-value", "subject..."),
            new("import http://old-registry:8081 --dry-run", "from"),
        ],
        "connectors" =>
        [
            new("list"),
            new("describe shop", "connector..."),
            new("create shop --file shop.json", "connector"),
            new("validate --file shop.json", "connector"),
            new("alter shop --config tasks.max=2", "connector"),
            new("pause shop", "connector..."),
            new("stop shop", "connector..."),
            new("resume shop", "connector..."),
            new("restart shop --only-failed", "connector..."),
            new("delete shop", "connector..."),
            new("errors shop", "connector"),
            new("offsets shop", "connector"),
            new("alter-offsets shop --file offsets.json", "connector"),
            new("reset-offsets shop", "connector"),
            new("verify shop --sink warehouse", "connector"),
            new("plugins", "class"),
        ],
        "links" =>
        [
            new("list"),
            new("describe old", "link"),
            new("create old --source kafka-1:9092 --topics 'shop-.*'", "link"),
            new("alter old --bandwidth 50MB", "link"),
            new("wait old --max-lag 100", "link"),
            new("pause old", "link..."),
            new("resume old", "link..."),
            new("verify old", "link"),
            new("promote old", "link"),
            new("failover old --dry-run", "link"),
            new("reverse old --source broker-1:9092", "link"),
            new("delete old", "link..."),
        ],
        _ => [],
    };

    private static Verb[] PauseVerbs() =>
        [new("pause billing -t orders:0,1", "group", "topic wait-ms"), new("resume billing", "group", "topic wait-ms")];

    private static Verb[] GroupVerbs(string liveOptions = "") =>
    [
        new("list --state", Options: "state type"),
        new("describe billing --members", "group...", $"all-groups members offsets state why verbose topology {Node}"),
        new("delete billing shipping", "group...", "all-groups yes"),
        new("delete-offsets billing -t orders", "group", "topic yes"),
        new("reset-offsets billing -t orders --to-earliest --execute", "group...", $"all-groups export {liveOptions}yes {Reset}"),
    ];
}
