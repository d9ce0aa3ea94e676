using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Quotas;

/// <summary>Measures the replicas of the users with max_stored_bytes once a second, and gives each replica its user's account.</summary>
internal sealed class StorageMeter : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock measuring = new();
    private readonly NodeId node;
    private readonly ClusterState cluster;
    private readonly LocalPartitions partitions;
    private readonly UserUsage usage;
    private readonly ITimer timer;
    private volatile Dictionary<string, StorageAccount> accounts = [];

    public StorageMeter(NodeId node, ClusterState cluster, LocalPartitions partitions, UserUsage usage, TimeProvider time)
    {
        this.node = node;
        this.cluster = cluster;
        this.partitions = partitions;
        this.usage = usage;
        partitions.AccountOf = topic =>
            accounts.Count > 0 && cluster.Image.CreatorOf(topic) is { } user ? accounts.GetValueOrDefault(user) : null;
        timer = time.CreateTimer(_ => Refresh(), null, Interval, Interval);
    }

    public IReadOnlyDictionary<string, StorageAccount> Accounts => accounts;

    /// <summary>Measures now, unless a measurement is still waiting for a disk.</summary>
    public void Refresh()
    {
        var image = cluster.Image;
        if ((accounts.Count == 0 && !image.HasLimit(QuotaKey.MaxStoredBytes)) || !measuring.TryEnter())
        {
            return;
        }

        try
        {
            Measure(image);
        }
        finally
        {
            measuring.Exit();
        }
    }

    public void Dispose() => timer.Dispose();

    private void Measure(ClusterImage image)
    {
        Dictionary<string, StorageAccount> next = [];
        Dictionary<TopicId, string> creators = image.CreatedTopics().ToDictionary(static one => one.Topic.Id, static one => one.User);
        List<(Partition Partition, StorageAccount? Account)> assigned =
            [.. partitions.All.Select(partition => (partition, AccountOf(creators.GetValueOrDefault(partition.TopicId))))];
        foreach (var (user, bytes) in usage.Of(QuotaKey.MaxStoredBytes))
        {
            AccountOf(user)?.Add(bytes);
        }

        // No replica may see an account whose sum is incomplete.
        assigned.ForEach(static one => one.Account?.Add(one.Partition.MeasureStoredBytes()));
        assigned.ForEach(static one => one.Partition.Account = one.Account);
        accounts = next;

        StorageAccount? AccountOf(string? user) => user is not null && image.LimitOf(QuotaKey.MaxStoredBytes, user) is { } limit
            ? next.GetValueOrDefault(user) ?? (next[user] = new(user, node, limit))
            : null;
    }
}
