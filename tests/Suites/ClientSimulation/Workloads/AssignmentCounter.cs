using System.Collections.Concurrent;

namespace ClientSimulation;

/// <summary>Counts how often a group member was assigned each partition, or had to give it up.</summary>
internal sealed class AssignmentCounter(SeedReport report, string member) : IRebalanceListener
{
    private readonly ConcurrentDictionary<TopicPartition, int> assignments = new();
    private int changes;

    public int Changes => Volatile.Read(ref changes);

    public int AssignmentsOf(TopicPartition partition) => assignments.GetValueOrDefault(partition);

    public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
    {
        foreach (var partition in partitions)
        {
            assignments[partition] = AssignmentsOf(partition) + 1;
        }

        return CountAsync("assigned", partitions);
    }

    public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
        CountAsync("revoked", partitions);

    public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => CountAsync("lost", partitions);

    private Task CountAsync(string change, IReadOnlyList<TopicPartition> partitions)
    {
        Interlocked.Increment(ref changes);
        report.Trace(member, $"{change} {string.Join(", ", partitions)}");
        return Task.CompletedTask;
    }
}
