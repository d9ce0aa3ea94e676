using System.Buffers;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Model.Figures;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Adds up the brokers' reports of their traffic and disks. A broker that fails is named in the omissions.</summary>
/// <param name="limit">The rows of each ranking.</param>
internal sealed class UsageReader(KafkaAdmin admin, int limit)
{
    private static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Gets the function that hides parts of a topic's key.</summary>
    public Func<string, ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? MaskKey { get; init; }

    /// <exception cref="KafkaException">No broker is available, or the caller may see neither traffic nor disks.</exception>
    public async Task<ClusterUsage> ReadAsync(CancellationToken cancellation)
    {
        var brokers = (await admin.DescribeClusterAsync(cancellation).ConfigureAwait(false)).Brokers;
        var readingDisks = Task.WhenAll(brokers.Select(broker => TryAsync(
            "disks", broker.NodeId, async token => await admin.Survey.LogDirsAsync(broker.NodeId, token).ConfigureAwait(false),
            cancellation)));
        var traffic = await Task.WhenAll(brokers.Select(broker => TryAsync(
            "traffic", broker.NodeId, token => ReadTrafficAsync(broker.NodeId, token), cancellation))).ConfigureAwait(false);
        var disks = await readingDisks.ConfigureAwait(false);
        var failures = traffic.Select(static one => one.Failure).Concat(disks.Select(static one => one.Failure)).ToList();
        if (failures is [_, ..] && failures.TrueForAll(static failure => failure is { IsDenied: true }))
        {
            throw new KafkaException(
                ErrorCode.ClusterAuthorizationFailed, "traffic needs DescribeConfigs on the cluster, and disks Describe");
        }

        var reports = traffic.Select(static one => one.Value).OfType<NodeUsage>().ToList();
        var directories = disks.SelectMany(static one => one.Value ?? []).ToList();
        var clients = reports.SelectMany(static report => report.Clients?.Clients ?? []).ToLookup(static client => client.IsWriter);
        List<string> omissions =
        [
            .. failures.OfType<Failure>().GroupBy(static failure => (failure.Subject, failure.Reason))
                .Select(static same =>
                    $"Failed to read the {same.Key.Subject} of broker {string.Join(", ", same.Select(static one => one.Broker))}: "
                    + $"{same.Key.Reason}."),
        ];
        if (reports.Exists(static report => report.Clients is not { IsComplete: true }))
        {
            omissions.Add("Clients may be missing, because a broker has reached console.max-topic-clients, or has set it to 0.");
        }

        return new(
            RankClients(clients[true]), RankClients(clients[false]), RankTopics(reports), RankKeys(reports), RankStorage(directories),
            [.. directories.Select(ToDisk).OrderBy(static disk => (double?)disk.FreeBytes / disk.TotalBytes ?? 1)], omissions);
    }

    private static async Task<(T? Value, Failure? Failure)> TryAsync<T>(
        string subject, int broker, Func<CancellationToken, Task<T?>> read, CancellationToken cancellation)
        where T : class
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(BrokerTimeout);
        try
        {
            return await read(timeout.Token).ConfigureAwait(false) is { } value
                ? (value, null)
                : (null, new(subject, broker, "Apache Kafka and release 1.0.0 do not report it"));
        }
        catch (KafkaException error)
        {
            return (null, new(subject, broker, error.Message.TrimEnd('.'), error.Error == ErrorCode.ClusterAuthorizationFailed));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (null, new(subject, broker, "the request timed out"));
        }
    }

    private async Task<NodeUsage?> ReadTrafficAsync(int broker, CancellationToken cancellation)
    {
        var described = (await admin.DescribeConfigsAsync(
            [ConfigResource.Broker(broker)], [NodeUsage.EntryName], cancellation: cancellation).ConfigureAwait(false))[0];
        var isDenied = described.Error == ErrorCode.ClusterAuthorizationFailed;
        KafkaException.ThrowIf(described.Error, isDenied ? "it needs DescribeConfigs on the cluster" : described.Message);
        return described.Entries is [{ Name: NodeUsage.EntryName, Value: { } json }] ? NodeUsage.Parse(json) : null;
    }

    private List<ClientUsage> RankClients(IEnumerable<TopicClientFigures> clients) =>
    [
        .. clients.GroupBy(static client => (client.ClientId, client.Principal, client.Address))
            .Select(static same => new ClientUsage(
                same.Key.ClientId, same.Key.Principal, same.Key.Address, Rate(same.Sum(static client => client.ByteRate)),
                same.First().IsWriter ? Rate(same.Sum(static client => client.RecordRate)) : null,
                [.. same.AggregateBy(static client => client.Topic, 0.0, static (sum, client) => sum + client.ByteRate)
                    .OrderByDescending(static topic => topic.Value).Select(static topic => topic.Key)]))
            .OrderByDescending(static client => client.ByteRate).ThenBy(static client => client.ClientId, StringComparer.Ordinal)
            .Take(limit),
    ];

    private List<TopicRates> RankTopics(List<NodeUsage> reports) =>
    [
        .. reports.SelectMany(static report => report.Topics).GroupBy(static topic => topic.Topic)
            .Select(static same => new TopicRates(
                same.Key, Rate(same.Sum(static topic => topic.BytesIn)), Rate(same.Sum(static topic => topic.BytesOut)),
                Rate(same.Sum(static topic => topic.RecordsIn))))
            .OrderByDescending(static topic => topic.BytesIn + topic.BytesOut).Take(limit),
    ];

    private List<KeyUsage> RankKeys(List<NodeUsage> reports) =>
    [
        .. reports.SelectMany(static report => report.Keys).OrderByDescending(static key => key.RecordRate).Take(limit)
            .Select(key => new KeyUsage(key.Topic, key.Partition, TextOf(key), Math.Round(key.Share, 3), Rate(key.RecordRate))),
    ];

    private List<TopicStorage> RankStorage(List<LogDirDescription> directories)
    {
        var replicas = directories.SelectMany(static directory => directory.Replicas).ToList();
        var total = Math.Max(1.0, replicas.Sum(static replica => replica.SizeBytes));
        return
        [
            .. (from replica in replicas
                group replica.SizeBytes by replica.Partition.Topic into topic
                let bytes = topic.Sum()
                where bytes > 0
                orderby bytes descending
                select new TopicStorage(topic.Key, bytes, topic.Count(), Math.Round(bytes / total, 3))).Take(limit),
        ];
    }

    private static DiskUsage ToDisk(LogDirDescription directory) => new(
        directory.BrokerId, directory.Path, directory.Replicas.Sum(static replica => replica.SizeBytes),
        directory.TotalBytes > 0 ? directory.TotalBytes : null, directory.UsableBytes >= 0 ? directory.UsableBytes : null,
        directory.Replicas.AggregateBy(static replica => replica.Partition.Topic, 0L, static (sum, replica) => sum + replica.SizeBytes)
            .OrderByDescending(static topic => topic.Value).FirstOrDefault().Key);

    private string TextOf(HotKey key)
    {
        var bytes = (MaskKey?.Invoke(key.Topic, key.Key) ?? key.Key).Span;

        // A truncated key can end within a character.
        var text = new char[bytes.Length];
        var status = Utf8.ToUtf16(bytes, text, out _, out var length, replaceInvalidSequences: false, isFinalBlock: !key.IsTruncated);
        var isText = status != OperationStatus.InvalidData && !text.Take(length).Any(char.IsControl);
        return (isText ? new string(text, 0, length) : $"0x{Convert.ToHexStringLower(bytes)}") + (key.IsTruncated ? "…" : "");
    }

    private static double Rate(double perSecond) => Math.Round(perSecond, 1);

    private sealed record Failure(string Subject, int Broker, string Reason, bool IsDenied = false);
}
