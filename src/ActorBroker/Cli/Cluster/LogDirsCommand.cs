using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Cluster;

/// <summary><c>log-dirs</c>, with the options of kafka-log-dirs.</summary>
internal sealed class LogDirsCommand(CommandContext context)
{
    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Flag(
        "--json", "Print JSON in the format of kafka-log-dirs, including the size of every replica.");
    private readonly Option<bool> describe = CommonOptions.Flag(
        "--describe", "Describe the log directories. This is the default and only action.");
    private readonly Option<string?> brokers = CommonOptions.Text("--broker-list", "id,id", "Only these brokers.");
    private readonly Option<string?> topics = CommonOptions.Text("--topic-list", "topic,topic", "Only replicas of these topics.");

    public static Command Build(CommandContext context)
    {
        var self = new LogDirsCommand(context);
        var command = new Command("log-dirs", "Show the contents and free space of the brokers' log directories.")
        {
            self.describe, self.brokers, self.topics, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var wanted = CommonOptions.Numbers(arguments, brokers);
        var names = arguments.GetValue(topics)?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        await using var admin = access.Admin(arguments);
        var found = (await admin.DescribeLogDirsAsync(wanted, cancellation: cancellation)).Select(directory => directory with { Replicas = [.. directory.Replicas.Where(replica => names is null || names.Contains(replica.Partition.Topic))] }).ToArray();
        if (wanted?.Except(found.Select(static one => one.BrokerId)).ToArray() is { Length: > 0 } missing)
        {
            throw new CommandException($"there is no broker {string.Join(", ", missing)}.");
        }

        if (arguments.GetValue(json))
        {
            context.JsonLine(AsKafka(found));
        }
        else
        {
            context.Table(
                ["#BROKER", "DIRECTORY", "STATE", "#REPLICAS", "#MOVING-IN", "#BYTES", "#VOLUME-BYTES", "#FREE-BYTES"],
                found.Select(static one => (string[])
                [
                    Text(one.BrokerId), one.Path, one.Error == ErrorCode.None ? one.IsCordoned ? "cordoned" : "online" : "offline", Text(one.Replicas.Count(static replica => !replica.IsFuture)),
                    Text(one.Replicas.Count(static replica => replica.IsFuture)), Text(one.Replicas.Sum(static replica => replica.SizeBytes)), Known(one.TotalBytes), Known(one.UsableBytes),
                ]));
        }

        return found.All(static one => one.Error == ErrorCode.None) ? ExitCode.Ok : ExitCode.Failed;
    }

    private static object AsKafka(IEnumerable<LogDirDescription> found) => new
    {
        Version = 1,
        Brokers = found.GroupBy(static one => one.BrokerId).Select(static broker => new
        {
            Broker = broker.Key,
            LogDirs = broker.Select(static directory => new
            {
                Partitions = directory.Replicas.Select(static replica => new { Partition = replica.Partition.ToString(), Size = replica.SizeBytes, replica.OffsetLag, replica.IsFuture }),
                Error = directory.Error == ErrorCode.None ? null : directory.Error.KafkaName(),
                LogDir = directory.Path,
                directory.TotalBytes,
                directory.UsableBytes,
            }),
        }),
    };

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string Known(long number) => number < 0 ? "-" : Text(number);
}
