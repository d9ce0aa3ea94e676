using System.CommandLine;
using ActorBroker.Cli.Verbs;
using ActorBroker.Configuration;

namespace ActorBroker.Cli;

/// <summary>Explains the options that a command does not have: those of older Kafka tools, Java-only options and typos.</summary>
internal static class OptionHints
{
    public static IEnumerable<string> For(Command command, IEnumerable<string> args)
    {
        var known = command.Options.SelectMany(static option => option.Aliases.Append(option.Name)).ToHashSet();
        foreach (var name in args.Select(static arg => arg.Split('=')[0]).Distinct().Where(name => !known.Contains(name)))
        {
            if (name is ['-' or '–' or '—', _, _, ..] && Hint(((command as VerbCommand)?.Owner ?? command).Name, name, known) is { } hint)
            {
                yield return $"{name}: {hint}";
            }
        }
    }

    private static string? Hint(string command, string typed, HashSet<string> known)
    {
        var name = "--" + typed.TrimStart('-', '–', '—');
        return known.Contains(name) ? $"write {name}, with two plain hyphens."
            : name == "--http-url" && known.FirstOrDefault(static option => option.EndsWith("-url", StringComparison.Ordinal)) is { } url
                ? $"use {url}, with the path of the service."
            : OfCommand(command, name) ?? OfAnyCommand(name)
                ?? (NearestName.Find(name.ToLowerInvariant(), known) is { } nearest ? $"did you mean {nearest}?" : null);
    }

    private static string? OfCommand(string command, string name) => (command, name) switch
    {
        ("topics", "--delete-config") => "use actorbroker configs alter --topic NAME --delete-config KEY.",
        ("topics", "--disable-rack-aware") => "use --replica-assignment to place the replicas yourself.",
        ("topics", "--partition-size-limit-per-response") or ("configs", "--force") => "remove it; it is not needed.",
        ("features", "--metadata" or "--upgrade-all" or "--downgrade-all") => "use --upgrade or --downgrade with --release-version.",
        ("quorum", "--human-readable") => "remove it; it is not supported.",
        ("reassign", "--timeout") or ("get-offsets", "--max-wait-ms") => "use --command-property default.api.timeout.ms=MS.",
        ("get-offsets", "--offsets") => "remove it; the command prints one offset for each partition.",
        ("perf-consume", "--socket-buffer-size") => "use --command-property receive.buffer.bytes=BYTES.",
        ("perf-produce", "--messages") => "use --num-records.",
        ("perf-produce", "--message-size") => "use --record-size.",
        ("produce", "--message-send-max-retries") => "limit retries with --command-property delivery.timeout.ms=MS.",
        ("produce", "--queue-size" or "--queue-enqueuetimeout-ms") => "use --max-memory-bytes and --max-block-ms.",
        ("produce", "--line-reader" or "--key-serializer" or "--value-serializer") =>
            "Java classes cannot be loaded. Use --reader-property to parse keys and headers.",
        ("dump-log", "--key-decoder-class" or "--value-decoder-class") => "Java classes cannot be loaded. Use --print-data-log.",
        ("format", "--add-scram") => "set first-users=NAME:PASSWORD in the properties file; the node creates these SCRAM users.",
        ("format", "--release-version" or "--feature") => "remove it, and change feature levels after the start with actorbroker features.",
        _ => null,
    };

    private static string? OfAnyCommand(string name) => name switch
    {
        "--zookeeper" or "--authorizer" or "--authorizer-properties" =>
            "there is no ZooKeeper. Use --bootstrap-server with the address of a broker, such as localhost:9092.",
        "--broker-list" or "--brokers" or "--bootstrap-controller" => "use --bootstrap-server with the address of a broker.",
        "--zk-tls-config-file" or "--admin.config" or "--consumer.config" or "--producer.config" => "use --command-config.",
        "--security-protocol" => "use --command-property security.protocol=PROTOCOL.",
        "--whitelist" or "--topic-white-list" => "use --include.",
        "--blacklist" => "use --include with a pattern that excludes the topics, such as '(?!audit).*'.",
        "--new-consumer" or "--new-producer" or "--old-producer" => "remove it; there is only one client, which uses --bootstrap-server.",
        "--delete-consumer-offsets" => "use actorbroker groups delete-offsets.",
        "--skip-message-on-error" or "--reject-message-on-error" =>
            "consume has --skip-message-on-error, and share-consume has --reject-message-on-error.",
        "--print-metrics" or "--csv-reporter-enabled" or "--metrics-dir" or "--date-format" => "remove it; --json prints the results.",
        "--enable-systest-events" => "use actorbroker verify-consumer, which prints events.",
        _ => null,
    };
}
