using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Reassignments;

/// <summary><c>elect</c>, with the options of kafka-leader-election.</summary>
internal sealed class ElectCommand(CommandContext context)
{
    private const string Preferred = "preferred";
    private const string Unclean = "unclean";

    private readonly ClusterAccess access = new("--admin.config");
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> type = CommonOptions.Word(
        "--election-type",
        $"{Preferred}: elect the first replica of each partition. {Unclean}: allow an out-of-sync replica to become leader if no "
        + "in-sync replica is available.",
        Preferred,
        Unclean);
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "With --partition: the topic.");
    private readonly Option<int?> partition = CommonOptions.Number("--partition", "With --topic: the partition.");
    private readonly Option<bool> all = CommonOptions.Flag("--all-topic-partitions", "All partitions of the cluster.");
    private readonly Option<string?> file = CommonOptions.Text(
        "--path-to-json-file", "file", "A JSON file that lists the partitions: {\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}.");
    private readonly Option<bool> lost = CommonOptions.Flag(
        "--lost", "The partitions that have lost their only complete copy, of --topic or of all topics.");

    private readonly Option<bool> yes = CommonOptions.Yes();

    public static Command Build(CommandContext context)
    {
        var self = new ElectCommand(context);
        var command = new Command("elect", "Trigger leader elections for partitions.")
        {
            self.type, self.topic, self.partition, self.all, self.lost, self.file, self.yes, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var unclean = CommonOptions.Required(arguments, type).Equals(Unclean, StringComparison.OrdinalIgnoreCase);
        await using var admin = access.Admin(arguments);
        var partitions = arguments.GetValue(lost) ? await FindLostAsync(admin, arguments, unclean, cancellation) : Partitions(arguments);
        if (unclean)
        {
            await context.ConfirmAsync(
                "Allow out-of-sync replicas to become leaders? Records that they have not replicated will be lost.",
                arguments.GetValue(yes),
                cancellation);
        }

        var results = await admin.Partitions.ElectLeadersAsync(partitions, unclean, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(results.Select(static one => new { one.Item.Topic, one.Item.Partition, Elected = one.Succeeded, Error = one.Succeeded ? null : one.Error.KafkaName(), one.Message }));
        }
        else
        {
            Show(results, unclean ? "UNCLEAN" : "PREFERRED");
        }

        return results.All(static one => one.Succeeded || one.Error == ErrorCode.ElectionNotNeeded) ? ExitCode.Ok : ExitCode.Failed;
    }

    private async Task<IReadOnlyCollection<TopicPartition>> FindLostAsync(
        KafkaAdmin admin, ParseResult arguments, bool unclean, CancellationToken cancellation)
    {
        if (!unclean || arguments.GetValue(all) || arguments.GetValue(partition) is not null || arguments.GetValue(file) is not null)
        {
            throw CommandException.Usage($"{lost.Name} needs {type.Name} {Unclean}, and can only be narrowed with {topic.Name}.");
        }

        var name = arguments.GetValue(topic);
        var topics = (await admin.ListTopicsAsync(includeInternal: true, cancellation)).Where(one => name is null || one.Name == name);
        return await LossChecks.ReadAsync(admin, topics, cancellation) is [_, ..] losses
            ? losses.ConvertAll(static loss => loss.Partition)
            : throw new CommandException($"no partition of {name ?? "the cluster"} has lost its only copy. Run actorbroker doctor.");
    }

    private IReadOnlyCollection<TopicPartition>? Partitions(ParseResult arguments)
    {
        var (name, path) = (arguments.GetValue(topic), arguments.GetValue(file));
        if ((name is null ? 0 : 1) + (path is null ? 0 : 1) + (arguments.GetValue(all) ? 1 : 0) != 1)
        {
            throw CommandException.Usage($"exactly one of {topic.Name}, {all.Name}, {file.Name} is required.");
        }

        if (name is null == arguments.GetValue(partition) is not null)
        {
            throw CommandException.Usage("--topic and --partition must be used together.");
        }

        if (path is not null)
        {
            return PartitionsFile.Read(path, static _ => true).Keys;
        }

        return name is not null ? [new TopicPartition(name, arguments.GetValue(partition)!.Value)] : null;
    }

    private void Show(IReadOnlyList<OperationResult<TopicPartition>> results, string kind)
    {
        Say(static one => one.Succeeded, $"Successfully completed leader election ({kind}) for partitions ");
        Say(static one => one.Error == ErrorCode.ElectionNotNeeded, "Valid replica already elected for partitions ");
        foreach (var failed in results.Where(static one => !one.Succeeded && one.Error != ErrorCode.ElectionNotNeeded))
        {
            context.Error.WriteLine($"Error completing leader election ({kind}) for partition: {failed.Item}: {new KafkaException(failed.Error, failed.Message).Message}");
        }

        void Say(Func<OperationResult<TopicPartition>, bool> isMeant, string text)
        {
            var meant = results.Where(isMeant).Select(static one => one.Item.ToString()).ToArray();
            if (meant.Length > 0)
            {
                context.Line(text + string.Join(", ", meant));
            }
        }
    }
}
