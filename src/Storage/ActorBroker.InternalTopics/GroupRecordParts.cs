using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.InternalTopics;

/// <summary>Reads keys and values of records, for all types of groups.</summary>
internal static class GroupRecordParts
{
    /// <param name="reader">Behind the type of the key.</param>
    public static TKey Key<TKey>(ref ProtocolReader reader)
        where TKey : IRecordKey, new()
    {
        var key = new TKey();
        key.Read(ref reader, 0);
        return key;
    }

    /// <returns>Null for a tombstone.</returns>
    public static TResult? Value<TValue, TResult>(ReadOnlyMemory<byte>? value, Func<TValue, TResult> convert)
        where TValue : IRecordValue, new()
        where TResult : class => value is { } bytes ? convert(CoordinatorCodec<GroupRecord>.Decode<TValue>(bytes)) : null;

    public static PartitionSet ToSet(IEnumerable<(Guid TopicId, List<int> Partitions)> topics) =>
        PartitionSet.Of(topics.SelectMany(static topic => topic.Partitions.Select(partition => new TopicIdPartition(new TopicId(topic.TopicId), partition))));

    /// <summary>Partitions or tasks with the epochs in which their member got them.</summary>
    /// <param name="epochs">Null in records from before Kafka 4.3.</param>
    /// <param name="memberEpoch">Of those for which no other is written.</param>
    public static IEnumerable<KeyValuePair<T, int>> WithEpochs<T>(List<int> partitions, Func<int, T> convert, List<int>? epochs, int memberEpoch) =>
        partitions.Select((partition, i) => KeyValuePair.Create(convert(partition), epochs is not null && i < epochs.Count ? epochs[i] : memberEpoch));
}
