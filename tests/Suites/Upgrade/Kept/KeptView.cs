using System.Globalization;
using System.Security.Cryptography;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Upgrade.Kept;

/// <summary>All that clients see of what <see cref="KeptData"/> has written, as text, one thing in a line. The version that wrote it and each later one must tell the same.</summary>
internal static class KeptView
{
    private static readonly string[] Topics = [KeptData.Codecs, KeptData.Latest, KeptData.Moved];
    public static async Task<string> TellAsync(string bootstrap, CancellationToken cancellation)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = bootstrap });
        List<string> lines = [.. await TopicsAsync(admin), .. await GroupsAsync(admin), .. await RulesAsync(admin)];
        foreach (var topic in Topics)
        {
            lines.AddRange(await RecordsAsync(bootstrap, topic, cancellation));
        }

        return string.Join('\n', lines) + "\n";
    }

    private static async Task<List<string>> TopicsAsync(KafkaAdmin admin)
    {
        var lines = new List<string>();
        foreach (var topic in await admin.DescribeTopicsAsync(Topics))
        {
            lines.Add($"topic {topic.Name}: {topic.Partitions.Count} partitions of {topic.Partitions[0].Replicas.Count} replicas");
        }

        foreach (var resource in await admin.DescribeConfigsAsync([.. Topics.Select(ConfigResource.Topic), ConfigResource.Broker(null), new ConfigResource(ConfigResourceType.Group, "shared")]))
        {
            lines.AddRange(resource.Entries.Where(static entry => entry.Source is ConfigSource.TopicConfig or ConfigSource.DynamicDefaultBrokerConfig or ConfigSource.GroupConfig)
                .OrderBy(static entry => entry.Name, StringComparer.Ordinal).Select(entry => $"setting of {resource.Resource.Type} {resource.Resource.Name}: {entry.Name}={entry.Value}"));
        }

        return lines;
    }

    private static async Task<List<string>> GroupsAsync(KafkaAdmin admin)
    {
        var lines = new List<string>();
        foreach (var group in await admin.ListGroupsAsync())
        {
            lines.Add($"group {group.GroupId}: {group.Type}, {group.State}");
            if (group.Type == "streams" && await admin.DescribeTopologyAsync(group.GroupId) is { } topology)
            {
                lines.AddRange(topology.Subtopologies.SelectMany(static part => part.Nodes).Select(static node =>
                    $"  {node.Type} {node.Name} [{string.Join(',', node.Topics.Concat(node.Stores))}] to [{string.Join(',', node.Successors)}]"));
            }

            if (group.Type == "share")
            {
                lines.AddRange((await admin.ListShareGroupOffsetsAsync(group.GroupId)).Select(offset => $"  {offset.Partition} from {offset.StartOffset}"));
            }
            else
            {
                lines.AddRange((await admin.ListGroupOffsetsAsync(group.GroupId)).Select(static offset => $"  {offset.Partition} at {offset.Offset}, {offset.Metadata}"));
            }
        }

        lines.AddRange((await admin.Transactions.ListAsync()).Select(static transaction => $"transactional id {transaction.TransactionalId}: {transaction.State}"));
        return lines;
    }

    private static async Task<List<string>> RulesAsync(KafkaAdmin admin) =>
    [
        .. (await admin.Acls.DescribeAsync(new AclFilter()))
            .Select(static acl => $"acl {acl.Permission} {acl.Principal} from {acl.Host}: {acl.Operation} {acl.Resource.Type} {acl.Resource.Pattern} {acl.Resource.Name}").Order(StringComparer.Ordinal),
        .. (await admin.Users.DescribeAsync()).SelectMany(static user => user.Credentials.Select(one => $"user {user.Name}: {one.Mechanism}, {one.Iterations} iterations")),
        .. (await admin.Quotas.DescribeAsync([])).SelectMany(static quota => quota.Values.Select(value =>
            string.Create(CultureInfo.InvariantCulture, $"quota of {string.Join(", ", quota.Subjects.Select(static one => $"{one.Type} {one.Name ?? "(default)"}"))}: {value.Key}={value.Value}"))),
    ];

    /// <summary>
    /// Committed records in their order; of a compacted topic the last one of each key, whether the cleaner was there
    /// or not.
    /// </summary>
    private static async Task<IEnumerable<string>> RecordsAsync(string bootstrap, string topic, CancellationToken cancellation)
    {
        var records = await ServiceClient.ConsumeAllAsync(bootstrap, topic, cancellation);
        var told = topic == KeptData.Latest ? records.GroupBy(static record => record.KeyText).Select(static same => same.Last()) : records;
        return told.OrderBy(static record => record.Partition.Partition).ThenBy(static record => record.Offset).Select(Line);
    }

    private static string Line(ConsumeResult record) => string.Create(
        CultureInfo.InvariantCulture,
        $"record {record.Partition} {record.Offset}: {record.KeyText} at {record.TimestampMs}, header {record.Headers[0].Key}={record.Headers[0].Value?.Span[0]}, {record.Value?.Length} bytes {Convert.ToHexStringLower(SHA256.HashData(record.Value!.Value.Span))[..12]}");
}
