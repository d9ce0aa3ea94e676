using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Performance;

/// <summary><c>verify-share-consumer</c>, with the options and the output of kafka-verifiable-share-consumer.</summary>
internal sealed class VerifyShareConsumerCommand(CommandContext context)
{
    private readonly EventLines lines = new(context);
    private readonly ClusterAccess access = ClusterAccess.ForRecords([]);
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group-id", "group", "The share group.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber(
        "--max-messages", "n", "Exit after this many deliveries. Default: -1 (unlimited).");
    private readonly Option<bool> verbose = CommonOptions.Flag("--verbose", "Print each record as well.");
    private readonly Option<string?> mode = CommonOptions.Word(
        "--acknowledgement-mode", "With sync, wait for acknowledgements before reading on. Default: auto.", "auto", "sync", "async");
    private readonly Option<string?> ackPattern = CommonOptions.Text(
        "--ack-pattern",
        "types",
        "A comma-separated cycle of accept, release, reject and renew, indexed by offset. A renewed record gets the next entry.");
    private readonly Option<string?> resetStrategy = CommonOptions.Word(
        "--offset-reset-strategy", "Set the group's share.auto.offset.reset first.", "earliest", "latest");

    public static Command Build(CommandContext context)
    {
        var self = new VerifyShareConsumerCommand(context);
        var command = new Command("verify-share-consumer", "Consume as a share group member, and print consumer events as JSON lines.")
        {
            self.topic, self.group, self.maxMessages, self.verbose, self.mode, self.ackPattern, self.resetStrategy, self.access,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (topicName, groupId) = (CommonOptions.Required(arguments, topic), CommonOptions.Required(arguments, group));
        var pattern = ParsePattern(arguments);
        var options = access.Settings(arguments).With("group.id", groupId).ShareConsumer(ShareAcknowledgementMode.Explicit);
        lines.Write("startup_complete");
        if (arguments.GetValue(resetStrategy)?.ToLowerInvariant() is { } strategy)
        {
            await using var admin = access.Admin(arguments);
            var changes = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
            {
                [new(ConfigResourceType.Group, groupId)] = [new("share.auto.offset.reset", ConfigOperation.Set, strategy)],
            };
            (await admin.AlterConfigsAsync(changes, cancellation: cancellation))[0].ThrowIfFailed();
            lines.Write("offset_reset_strategy_set", ("offsetResetStrategy", strategy));
        }

        await using (var consumer = new KafkaShareConsumer(options))
        {
            await consumer.SubscribeAsync(topicName);
            await ConsumeAsync(consumer, pattern, arguments, cancellation);
            consumer.FinishRecord();
        }

        lines.Complete();
        return ExitCode.Ok;
    }

    private AcknowledgeType[]? ParsePattern(ParseResult arguments)
    {
        if (arguments.GetValue(ackPattern) is not { Length: > 0 } text)
        {
            return null;
        }

        if (arguments.GetValue(mode)?.ToLowerInvariant() is null or "auto")
        {
            throw CommandException.Usage($"{ackPattern.Name} requires {mode.Name} sync or async.");
        }

        var types = Array.ConvertAll(text.Split(',', StringSplitOptions.TrimEntries), word => word.ToLowerInvariant() switch
        {
            "accept" => AcknowledgeType.Accept,
            "release" => AcknowledgeType.Release,
            "reject" => AcknowledgeType.Reject,
            "renew" => AcknowledgeType.Renew,
            _ => throw CommandException.Usage($"{ackPattern.Name} contains '{word}'; expected accept, release, reject or renew."),
        });
        return types.All(static type => type == AcknowledgeType.Renew)
            ? throw CommandException.Usage($"{ackPattern.Name} needs an entry other than renew, or no record would ever complete.")
            : types;
    }

    private async Task ConsumeAsync(
        KafkaShareConsumer consumer, AcknowledgeType[]? pattern, ParseResult arguments, CancellationToken cancellation)
    {
        var remaining = arguments.GetValue(maxMessages) is { } given and >= 0 ? given : long.MaxValue;
        var isSync = arguments.GetValue(mode)?.ToLowerInvariant() is "sync";
        var acknowledging = Task.CompletedTask;
        try
        {
            while (remaining > 0)
            {
                var records = await ConsumedBatch.ReadAsync(consumer, remaining, cancellation);

                // As in Kafka, a renewed record counts as delivered again.
                for (var renewals = 0; records.Count > 0; renewals++)
                {
                    remaining -= records.Count;
                    await acknowledging;
                    ReportConsumed(records, arguments.GetValue(verbose));
                    var types = records.ConvertAll(
                        record => pattern?[(record.Offset + renewals) % pattern.Length] ?? AcknowledgeType.Accept);
                    acknowledging = AcknowledgeAsync(consumer, records, types, countsTypes: pattern is not null);
                    records = [.. records.Where((_, i) => types[i] == AcknowledgeType.Renew).Take(int.CreateSaturating(remaining))];
                }

                if (isSync)
                {
                    await acknowledging;
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            lines.Write("shutdown_requested");
        }

        await acknowledging;
    }

    private void ReportConsumed(List<ConsumeResult> records, bool isVerbose)
    {
        if (isVerbose)
        {
            records.ForEach(lines.WriteRecord);
        }

        lines.Write("records_consumed", ("count", records.Count), ("partitions", Summarize(records)));
    }

    private async Task AcknowledgeAsync(
        KafkaShareConsumer consumer, List<ConsumeResult> records, List<AcknowledgeType> types, bool countsTypes)
    {
        var outcomes = await Task.WhenAll(records.Zip(
            types, async (record, type) => (Record: record, Type: type, Error: await TryAcknowledgeAsync(consumer, record, type))));
        foreach (var alike in outcomes.GroupBy(static outcome => outcome.Error))
        {
            var (count, partitions) = (alike.Count(), Summarize(alike.Select(static outcome => outcome.Record)));
            if (alike.Key is { } error)
            {
                lines.Write("offsets_acknowledged", ("count", count), ("partitions", partitions), ("error", error), ("success", false));
            }
            else if (countsTypes)
            {
                var counts = alike.CountBy(static outcome => outcome.Type.ToString().ToUpperInvariant()).ToDictionary();
                lines.Write(
                    "offsets_acknowledged", ("count", count), ("partitions", partitions), ("success", true), ("ackTypeCounts", counts));
            }
            else
            {
                lines.Write("offsets_acknowledged", ("count", count), ("partitions", partitions), ("success", true));
            }
        }
    }

    /// <summary>Returns the error message, or null on success.</summary>
    private static async Task<string?> TryAcknowledgeAsync(KafkaShareConsumer consumer, ConsumeResult record, AcknowledgeType type)
    {
        try
        {
            await consumer.AcknowledgeAsync(record, type);
            return null;
        }
        catch (KafkaException error)
        {
            return error.Message;
        }
    }

    private static IEnumerable<object> Summarize(IEnumerable<ConsumeResult> records) => records.GroupBy(
        static record => record.Partition,
        static record => record.Offset,
        static (key, offsets) => new { topic = key.Topic, partition = key.Partition, count = offsets.Count(), offsets });
}
