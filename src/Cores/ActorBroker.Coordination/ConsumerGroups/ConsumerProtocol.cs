using ActorBroker.Coordination.Groups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// What consumers write into subscriptions and assignments of the classic protocol, as far as a coordinator has to know it to assign to them. Layout of both: int16 version, then fields that later versions
/// only add to. Subscription: topics, user data, owned partitions (from 1), generation (from 2), rack (from 3). Assignment: partitions by topic, user data.
/// </summary>
/// <param name="Owned">By topic name; empty where the version has no place for it.</param>
public sealed record ConsumerSubscription(short Version, IReadOnlyList<string> Topics, IReadOnlyList<TopicPartition> Owned, string? RackId)
{
    /// <summary>Null when the bytes are no subscription.</summary>
    public static ConsumerSubscription? Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ConsumerProtocolReader(bytes);
        var version = reader.Int16();
        var topics = reader.Strings();
        reader.SkipBytes();
        var owned = version >= 1 ? reader.Partitions() : [];
        if (version >= 2)
        {
            reader.Int32(); // the generation in which the member owned them
        }

        var rack = version >= 3 ? reader.NullableString() : null;
        return reader.IsBroken || version < 0 ? null : new ConsumerSubscription(version, topics, owned, rack);
    }
}

/// <inheritdoc cref="ConsumerSubscription"/>
public static class ConsumerAssignment
{
    /// <inheritdoc cref="AssignmentBytes.Read"/>
    public static IReadOnlyList<TopicPartition>? Read(ReadOnlySpan<byte> bytes, out bool hasUserData) =>
        AssignmentBytes.Read(bytes, out hasUserData);

    /// <inheritdoc cref="AssignmentBytes.Write"/>
    public static byte[] Write(short version, IEnumerable<IGrouping<string, int>> topics) => AssignmentBytes.Write(version, topics);
}
