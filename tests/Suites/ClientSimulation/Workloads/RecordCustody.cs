namespace ClientSimulation;

/// <summary>Checks that one member's partitions move only between records, and that it commits only finished records.</summary>
internal sealed class RecordCustody : IRebalanceListener
{
    private readonly SeedReport report;
    private readonly string member;
    private readonly AssignmentCounter counter;
    private readonly Dictionary<TopicPartition, long> finishedEnds = [];
    private readonly Dictionary<TopicPartition, int> confirmedCommits = [];
    private ConsumeResult? unfinished;
    private bool isProcessing;

    /// <param name="checksOffsets">False for a topic that is truncated, whose offsets repeat.</param>
    public RecordCustody(SeedReport report, ClientHost host, AssignmentCounter counter, bool checksOffsets)
    {
        (this.report, member, this.counter) = (report, host.Name, counter);
        host.OnRequest = checksOffsets ? CheckCommit : null;
        host.OnResponse = CountCommit;
    }

    public void Begin(ConsumeResult record) => (unfinished, isProcessing) = (record, true);

    public void Fail() => isProcessing = false;

    public void Finish(ConsumeResult record)
    {
        finishedEnds[record.Partition] = Math.Max(finishedEnds.GetValueOrDefault(record.Partition), record.Offset + 1);
        (unfinished, isProcessing) = (null, false);
    }

    /// <summary>Checks that a commit either throws or is confirmed by the coordinator.</summary>
    public async Task CommitAsync(ConsumeResult record, Func<Task> commit)
    {
        var before = confirmedCommits.GetValueOrDefault(record.Partition);
        try
        {
            await commit();
            report.Count("explicit commits");
            report.Check(
                confirmedCommits.GetValueOrDefault(record.Partition) > before, "commit",
                $"{member}'s commit of {record.Partition}@{record.Offset} returns, but the coordinator has not stored it");
        }
        catch (KafkaException)
        {
            report.Count("explicit commits that threw");
        }
    }

    public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        counter.OnAssignedAsync(partitions, cancellation);

    public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        report.Check(
            !isProcessing || !partitions.Contains(unfinished!.Partition), "handover",
            $"{member} gives up {unfinished?.Partition} while it processes offset {unfinished?.Offset}");
        return counter.OnRevokedAsync(partitions, cancellation);
    }

    public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        counter.OnLostAsync(partitions, cancellation);

    private void CheckCommit(IApiRequest request)
    {
        if (request is OffsetCommitRequest commit && unfinished is { Partition: var held, Offset: var offset })
        {
            var committed = commit.Topics.Where(topic => topic.Name == held.Topic).SelectMany(topic => topic.Partitions)
                .FirstOrDefault(partition => partition.PartitionIndex == held.Partition)?.CommittedOffset;
            report.Check(
                !(committed > Math.Max(offset, finishedEnds.GetValueOrDefault(held))), "unfinished commit",
                $"{member} commits {held}@{committed} before it has finished offset {offset}");
        }
    }

    private void CountCommit(IApiResponse response)
    {
        foreach (var topic in (response as OffsetCommitResponse)?.Topics ?? [])
        {
            foreach (var stored in topic.Partitions.Where(partition => partition.ErrorCode == ErrorCode.None))
            {
                var partition = new TopicPartition(topic.Name, stored.PartitionIndex);
                confirmedCommits[partition] = confirmedCommits.GetValueOrDefault(partition) + 1;
            }
        }
    }
}
