using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Performance;

/// <summary><c>verify-consumer</c>, with the options and the output of kafka-verifiable-consumer: what a member of a group gets, reads and commits.</summary>
internal sealed class VerifyConsumerCommand(CommandContext context)
{
    /// <summary>Records that are told of and committed together.</summary>
    private const int MostAtOnce = 500;

    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer.config"]);
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group-id", "group", "The group.");
    private readonly Option<string?> protocol = CommonOptions.Word("--group-protocol", "How the members and the coordinator speak; classic.", "classic", "consumer");
    private readonly Option<string?> remoteAssignor = CommonOptions.Text("--group-remote-assignor", "name", "With the protocol consumer: how the coordinator shares out.");
    private readonly Option<string?> instanceId = CommonOptions.Text("--group-instance-id", "id", "Makes this a static member.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber("--max-messages", "n", "Ends after so many records; never unless given, or -1.");
    private readonly Option<int?> sessionTimeout = CommonOptions.Number("--session-timeout", "Milliseconds without a word after which the member is taken for lost; 30000.");
    private readonly Option<bool> verbose = CommonOptions.Flag("--verbose", "Prints each record as well.");
    private readonly Option<bool> autoCommit = CommonOptions.Flag("--enable-autocommit", "Commits now and then, not after each piece.");
    private readonly Option<string?> resetPolicy = CommonOptions.Word("--reset-policy", "Where to start without a committed offset; earliest.", "earliest", "latest", "none");
    private readonly Option<string?> strategy = CommonOptions.Text("--assignment-strategy", "class", "With the protocol classic: how the members share out; org.apache.kafka.clients.consumer.RangeAssignor.");

    public static Command Build(CommandContext context)
    {
        var self = new VerifyConsumerCommand(context);
        var command = new Command("verify-consumer", "Reads as a member of a group and prints what it gets and commits, as lines of JSON.")
        {
            self.topic, self.group, self.protocol, self.remoteAssignor, self.instanceId, self.maxMessages, self.sessionTimeout, self.verbose, self.autoCommit, self.resetPolicy, self.strategy, self.access,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var limit = arguments.GetValue(maxMessages) is { } given and >= 0 ? given : long.MaxValue;
        var lines = new EventLines(context);
        var options = access.Settings(arguments)
            .With("group.id", CommonOptions.Required(arguments, group)).With("group.protocol", arguments.GetValue(protocol)).With("group.remote.assignor", arguments.GetValue(remoteAssignor))
            .With("group.instance.id", arguments.GetValue(instanceId)).With("session.timeout.ms", arguments.GetValue(sessionTimeout)).Otherwise("session.timeout.ms", 30_000)
            .With("enable.auto.commit", arguments.GetValue(autoCommit) ? "true" : "false").With("auto.offset.reset", arguments.GetValue(resetPolicy)).Otherwise("auto.offset.reset", "earliest")
            .With("partition.assignment.strategy", arguments.GetValue(strategy));
        await using (var consumer = new KafkaConsumer(options.Consumer()))
        {
            lines.Write("startup_complete");
            await consumer.SubscribeAsync([name], new Reporter(lines), cancellation);
            try
            {
                for (var count = 0L; count < limit;)
                {
                    var records = await ReadAsync(consumer, Math.Min(MostAtOnce, limit - count), cancellation);
                    count += records.Count;
                    Tell(lines, records, arguments.GetValue(verbose));
                    if (!arguments.GetValue(autoCommit))
                    {
                        await CommitAsync(lines, consumer, records);
                    }
                }
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                // To be asked to stop is how it ends without --max-messages.
            }
        }

        lines.Write("shutdown_complete");
        return ExitCode.Ok;
    }

    /// <summary>Waits for a record, and takes those that are there already.</summary>
    private static async Task<List<ConsumeResult>> ReadAsync(KafkaConsumer consumer, long most, CancellationToken cancellation)
    {
        var records = new List<ConsumeResult> { await consumer.ConsumeAsync(cancellation) };
        while (records.Count < most && await consumer.ConsumeAsync(TimeSpan.Zero, cancellation) is { } next)
        {
            records.Add(next);
        }

        return records;
    }

    private static void Tell(EventLines lines, List<ConsumeResult> records, bool each)
    {
        foreach (var record in each ? records : [])
        {
            lines.Write(
                "record_data", ("key", record.KeyText), ("value", record.ValueText), ("topic", record.Partition.Topic), ("partition", record.Partition.Partition), ("offset", record.Offset));
        }

        var partitions = records.GroupBy(static record => record.Partition).Select(static one => new
        {
            topic = one.Key.Topic, partition = one.Key.Partition, count = one.Count(), minOffset = one.Min(static record => record.Offset), maxOffset = one.Max(static record => record.Offset),
        });
        lines.Write("records_consumed", ("count", records.Count), ("partitions", partitions));
    }

    private static async Task CommitAsync(EventLines lines, KafkaConsumer consumer, List<ConsumeResult> records)
    {
        var offsets = records.GroupBy(static record => record.Partition).ToDictionary(static one => one.Key, static one => new OffsetAndMetadata(one.Max(static record => record.Offset) + 1));
        var told = offsets.Select(static one => new { topic = one.Key.Topic, partition = one.Key.Partition, offset = one.Value.Offset });
        try
        {
            await consumer.CommitAsync(offsets, CancellationToken.None);
            lines.Write("offsets_committed", ("offsets", told), ("success", true));
        }
        catch (KafkaException problem)
        {
            lines.Write("offsets_committed", ("offsets", told), ("error", problem.Message), ("success", false));
        }
    }

    /// <summary>Prints what the group gives and takes.</summary>
    private sealed class Reporter(EventLines lines) : IRebalanceListener
    {
        public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Write("partitions_assigned", partitions);

        public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Write("partitions_revoked", partitions);

        public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Write("partitions_revoked", partitions);

        private Task Write(string name, IReadOnlyList<TopicPartition> partitions)
        {
            lines.Write(name, ("partitions", partitions.Select(static one => new { topic = one.Topic, partition = one.Partition })));
            return Task.CompletedTask;
        }
    }
}
