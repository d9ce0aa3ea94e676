using ActorBroker.Client;
using ActorBroker.Model.Services;

namespace ActorBroker.Cli.Topics;

/// <summary><c>topics --restore</c>: runs a restore and prints its progress and result.</summary>
internal sealed class TopicRestoreAction(CommandContext context, bool json)
{
    public async Task RunAsync(KafkaAdmin admin, TopicRestoreArguments arguments, CancellationToken cancellation)
    {
        TopicRestoreStatus status;
        try
        {
            status = await admin.Restores.RunAsync(arguments, ShowProgress, cancellation);
        }
        finally
        {
            context.EndProgress();
        }

        foreach (var warning in status.Warnings)
        {
            context.Warn(warning);
        }

        if (status.Error is { } error)
        {
            throw new CommandException(error);
        }

        if (arguments.Topic is null)
        {
            PrintSources(status.Sources);
        }
        else
        {
            PrintResult(status, status.Sources[0]);
        }
    }

    private void ShowProgress(TopicRestoreStatus status) => context.Progress(status.Partitions.Count == 0
        ? "reading the remote store"
        : $"copied {status.CopiedBytes >> 20} of {status.Partitions.Sum(static partition => partition.Bytes) >> 20} MiB");

    private void PrintSources(IReadOnlyList<StoredTopic> sources)
    {
        if (json)
        {
            context.Json(sources.Select(static source => new { source.Topic, source.Id, source.ClusterId, source.Partitions }));
            return;
        }

        context.Table(
            ["TOPIC", "TOPIC-ID", "CLUSTER-ID", "PARTITIONS"],
            sources.Select(static source => new[] { source.Topic, source.Id, source.ClusterId, $"{source.Partitions}" }));
        context.Line(sources.Count == 0 ? "The remote store has no topics." : "Add --topic to restore one of these topics.");
    }

    private void PrintResult(TopicRestoreStatus status, StoredTopic source)
    {
        if (json)
        {
            context.Json(new
            {
                source.Topic,
                Id = status.TopicId,
                SourceId = source.Id,
                Partitions = status.Partitions.Select(
                    static log => new { log.Partition, log.StartOffset, log.EndOffset, log.Segments, log.Bytes }),
            });
            return;
        }

        context.Table(
            ["PARTITION", "START-OFFSET", "END-OFFSET", "SEGMENTS", "BYTES"],
            status.Partitions.Select(
                static log => new[] { $"{log.Partition}", $"{log.StartOffset}", $"{log.EndOffset}", $"{log.Segments}", $"{log.Bytes}" }));
        context.Line(status.TopicId is null
            ? $"Topic {source.Topic} can be restored. Nothing was changed."
            : $"Restored topic {source.Topic} with id {status.TopicId}. The objects of id {source.Id} remain in the store.");
    }
}
