using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Performance;

/// <summary><c>verify-consumer</c>, with the options and the output of kafka-verifiable-consumer: what a member of a group gets, reads and commits.</summary>
internal sealed class VerifyConsumerCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer.config"]);
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group-id", "group", "The group.");
    private readonly Option<string?> protocol = CommonOptions.Word(
        "--group-protocol", "The group protocol. Default: classic.", "classic", "consumer");
    private readonly Option<string?> remoteAssignor = CommonOptions.Text(
        "--group-remote-assignor", "name", "With the consumer protocol: the server-side partition assignor.");
    private readonly Option<string?> instanceId = CommonOptions.Text(
        "--group-instance-id", "id", "Join as a static member with this instance id.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber(
        "--max-messages", "n", "Exit after this many records. Default: -1 (unlimited).");
    private readonly Option<int?> sessionTimeout = CommonOptions.Number(
        "--session-timeout", "The session timeout, in milliseconds. Default: 30000.").AsDuration();
    private readonly Option<int?> closeTimeout = CommonOptions.Number(
        "--close-timeout", "The maximum time to commit and leave the group on exit, in milliseconds. Default: 30000.").AsDuration();
    private readonly Option<bool> verbose = CommonOptions.Flag("--verbose", "Print each record as well.");
    private readonly Option<bool> autoCommit = CommonOptions.Flag(
        "--enable-autocommit", "Commit offsets periodically instead of after each batch.");
    private readonly Option<string?> resetPolicy = CommonOptions.Word(
        "--reset-policy", "Where to start if there is no committed offset. Default: earliest.", "earliest", "latest", "none");
    private readonly Option<string?> strategy = CommonOptions.Text(
        "--assignment-strategy",
        "class",
        "With the classic protocol: the partition assignor. Default: org.apache.kafka.clients.consumer.RangeAssignor.");

    public static Command Build(CommandContext context)
    {
        var self = new VerifyConsumerCommand(context);
        var command = new Command("verify-consumer", "Consume as a group member, and print consumer events as JSON lines.")
        {
            self.topic, self.group, self.protocol, self.remoteAssignor, self.instanceId, self.maxMessages, self.sessionTimeout,
            self.verbose, self.autoCommit, self.resetPolicy, self.strategy,
            self.closeTimeout, self.access,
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
        var closeTimeoutMs = arguments.GetValue(closeTimeout) ?? 30_000;
        if (closeTimeoutMs < 0)
        {
            throw CommandException.Usage($"{closeTimeout.Name} must not be negative.");
        }

        var consumer = new KafkaConsumer(options.Consumer());
        try
        {
            lines.Write("startup_complete");
            await consumer.SubscribeAsync([name], new Reporter(lines), cancellation);
            try
            {
                for (var count = 0L; count < limit;)
                {
                    var records = await ConsumedBatch.ReadAsync(consumer, limit - count, cancellation);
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

            consumer.FinishRecord();
        }
        finally
        {
            await CloseAsync(consumer, closeTimeoutMs);
        }

        lines.Complete();
        return ExitCode.Ok;
    }

    private async Task CloseAsync(KafkaConsumer consumer, int timeoutMs)
    {
        try
        {
            await consumer.DisposeAsync().AsTask().WaitAsync(TimeSpan.FromMilliseconds(timeoutMs));
        }
        catch (TimeoutException)
        {
            context.Warn($"the consumer did not close within {timeoutMs} ms. It may stay in the group until its session expires.");
        }
    }

    private static void Tell(EventLines lines, List<ConsumeResult> records, bool each)
    {
        foreach (var record in each ? records : [])
        {
            lines.WriteRecord(record);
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
