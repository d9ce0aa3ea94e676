using ActorBroker.Metadata;
using ActorBroker.Mirroring.Source;
using ActorBroker.Model;
using ActorBroker.Protocol;
using KafkaAdmin = ActorBroker.Client.KafkaAdmin;
using KafkaAuthenticationException = ActorBroker.Client.KafkaAuthenticationException;
using KafkaException = ActorBroker.Client.KafkaException;
using OffsetSpec = ActorBroker.Client.OffsetSpec;
using TopicDescription = ActorBroker.Client.TopicDescription;

namespace ActorBroker.Mirroring.Switching;

/// <summary>Queries a link's source with a timeout that is short enough for an operator's request.</summary>
internal sealed class SourceProbe(MirroringContext context, ClusterLink link) : IDisposable
{
    public KafkaAdmin Admin { get; } = Connect(context, link);

    /// <summary>Returns the message of an error without the name of its code, which the receiving client adds.</summary>
    public static string ReasonOf(KafkaException error) =>
        error is KafkaAuthenticationException ? error.Message : error.Message[$"{error.Error.KafkaName()}: ".Length..];

    public void Dispose() => Admin.Dispose();

    /// <summary>Returns an offset of every source partition of the topics, by local topic name. Recreated topics are left out.</summary>
    /// <remarks>The latest offset is the log end, because a record with acks=1 is acknowledged before it is replicated.</remarks>
    public Task<Dictionary<TopicPartition, long>> ListOffsetsAsync(
        IReadOnlyList<MirrorView> topics, OffsetSpec spec, CancellationToken cancellation) => QueryAsync(
        async token =>
        {
            var mirrors = topics.ToLookup(static topic => topic.Mirror.SourceName);
            var described = await Admin.DescribeTopicsAsync(mirrors.Select(static group => group.Key), token).ConfigureAwait(false);
            var specs = described.Where(source => source.Error == ErrorCode.None && mirrors[source.Name].Any(topic => Is(topic, source)))
                .SelectMany(static source => source.Partitions.Select((_, index) => new TopicPartition(source.Name, index)))
                .ToDictionary(static partition => partition, _ => spec);
            var offsets = await Admin.ListUnreplicatedOffsetsAsync(specs, token).ConfigureAwait(false);
            return offsets.SelectMany(
                found => mirrors[found.Partition.Topic],
                static (found, topic) => (found.Partition with { Topic = topic.Name }, found.Error == ErrorCode.None ? found.Offset : -1))
                .ToDictionary();
        },
        cancellation);

    /// <summary>Runs a query. Its errors name the source and are not retriable, so that the operator sees them immediately.</summary>
    public async Task<T> QueryAsync<T>(Func<CancellationToken, Task<T>> query, CancellationToken cancellation)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);

        // The client gives up first when it can, because its error has the cause.
        deadline.CancelAfter(TimeSpan.FromMilliseconds(context.Options.StatusTimeoutMs) * 2);
        try
        {
            return await query(deadline.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KafkaException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            var cause = error is KafkaException ? error.Message : "it did not respond. Check the address and security.protocol.";
            throw new KafkaException(ErrorCode.InvalidConfig, $"Failed to query the source {link.Settings.Source}: {cause}", error);
        }
    }

    private static KafkaAdmin Connect(MirroringContext context, ClusterLink link)
    {
        try
        {
            var limits = context.Options with { RequestTimeoutMs = context.Options.StatusTimeoutMs };
            return new(SourceClientOptions.For(link.Name, link.Settings, limits, context.Keys));
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            throw new KafkaException(ErrorCode.InvalidConfig, $"The source settings of link '{link.Name}' are invalid: {error.Message}");
        }
    }

    private static bool Is(MirrorView topic, TopicDescription source) =>
        topic.Mirror.SourceId == TopicId.Zero || topic.Mirror.SourceId.Value == source.TopicId;
}
