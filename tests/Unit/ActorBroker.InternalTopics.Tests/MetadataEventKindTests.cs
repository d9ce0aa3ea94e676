using System.Collections;
using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Model.Security;

namespace ActorBroker.InternalTopics.Tests;

/// <summary>What each kind of event has to survive. A new one needs an example here, and nothing else.</summary>
public sealed class MetadataEventKindTests
{
    private static readonly TopicId Orders = TopicId.NewRandom();
    private static readonly NodeId One = new(1);
    private static readonly BrokerEpoch Epoch = new(1);
    private static readonly Guid Rule = Guid.NewGuid();
    private static readonly ClusterLink Link = new(Guid.NewGuid(), "east", new("source:9092", ".*"), "id");
    private static readonly RemoteSegment Segment = new(Guid.NewGuid(), new(1), new(9), 100, 5, new(4), [new(new(3), new(0))]);

    /// <summary>One of each kind; each changes what <see cref="Before"/> says.</summary>
    private static readonly MetadataEvent[] Examples =
    [
        new BrokerRegistered(new BrokerImage(new NodeId(2), new BrokerEpoch(9), Guid.NewGuid(), [new BrokerEndpoint("PLAINTEXT", "localhost", 9092)], "rack", Fenced: true) { LogDirs = [Guid.NewGuid()], CordonedLogDirs = [Guid.NewGuid()], Features = Feature.Ranges }),
        new BrokerChanged(One, Epoch, Fenced: true, InControlledShutdown: true, LogDirs: [Guid.NewGuid()], CordonedLogDirs: [Guid.NewGuid()]),
        new BrokerUnregistered(One, Epoch),
        new ControllerUnregistered(new NodeId(2)),
        new ControllerReregistered(One),
        new TopicCreated(TopicId.NewRandom(), "more"),
        new PartitionCreated(Orders, PartitionOf(1) with { Elr = [One], LastKnownElr = [One], Adding = [One], Removing = [One], LeaderRecoveryState = LeaderRecoveryState.Recovering }),
        new PartitionChanged(Orders, 0, [new(2)], new NodeId(2), LeaderRecoveryState.Recovering, [new(2), new(3)], [new(3)], [new(2)], [new(3)], [new(3)]),
        new TopicDeleted(Orders),
        new TopicRenamed(Orders, $"__deleted_{Orders.Value:N}", new([new("first", 3), new("orders", 5)], ExpiresAtMs: 9)),
        new ConfigChanged(ConfigResource.Topic("orders"), "retention.ms", "5"),
        new ProducerIdsAllocated(One, Epoch, 3000),
        new FeatureLevelSet("metadata.version", 22),
        new FirstReleaseShutOut(),
        new ClientQuotaChanged(new QuotaEntity("ann", QuotaEntity.Default), "request_percentage", 12.5),
        new ScramCredentialSet("alice", ScramMechanism.Sha512, new ScramCredential([1, 2], [3], [4], 4096)),
        new ScramCredentialRemoved("bob", ScramMechanism.Sha256),
        new DelegationTokenSet(TokenOf("new")),
        new DelegationTokenRemoved("old"),
        new AclCreated(Guid.NewGuid(), new Acl(ResourceType.Topic, "orders", AclPatternType.Prefixed, "User:alice", "*", AclOperation.Read, AclPermission.Allow)),
        new AclDeleted(Rule),
        new ClusterLinkSet(Link with { IsSwitched = true }),
        new ClusterLinkRemoved(Link.Id),
        new MirrorTopicSet(Orders, Link.Id, "orders", TopicId.NewRandom(), MirrorState.Sealing, IsFailover: true),
        new MirrorPartitionSet(Orders, 0, MirrorPartition.Initial),
        new ProducerIdFloorRaised(7),
        new RemoteTopicAdded(TopicId.NewRandom(), "deleted"),
        new RemoteTopicRemoved(Orders),
        new RemoteTopicDiscarded(Orders),
        new RemoteLogSet(new(Orders, 0), 8, new Offset(3)),
        new RemoteSegmentSet(new(Orders, 0), Segment with { State = RemoteSegmentState.Finished }),
        new RemoteSegmentRemoved(new(Orders, 0), Segment.Id),
    ];

    private static readonly ClusterImage Before = ((MetadataEvent[])
    [
        new BrokerRegistered(new BrokerImage(One, Epoch, Guid.NewGuid(), [], null, Fenced: false)),
        new ControllerUnregistered(One),
        new TopicCreated(Orders, "orders"),
        new PartitionCreated(Orders, PartitionOf(0)),
        new ConfigChanged(ConfigResource.Topic("orders"), "cleanup.policy", "compact"),
        new ScramCredentialSet("bob", ScramMechanism.Sha256, new ScramCredential([1], [2], [3], 4096)),
        new DelegationTokenSet(TokenOf("old")),
        new AclCreated(Rule, new Acl(ResourceType.Cluster, "kafka-cluster", AclPatternType.Literal, "User:*", "*", AclOperation.Alter, AclPermission.Deny)),
        new ClusterLinkSet(Link),
        new MirrorTopicSet(Orders, Link.Id, "orders", TopicId.Zero, MirrorState.Mirroring, IsFailover: false),
        new MirrorPartitionSet(Orders, 0, new() { SkipTo = 4 }),
        new RemoteTopicAdded(Orders, "orders"),
        new RemoteLogSet(new(Orders, 0), 7, new Offset(1)),
        new RemoteSegmentSet(new(Orders, 0), Segment),
    ]).Aggregate(ClusterImage.Empty, static (image, change) => image.Apply(change));

    public static TheoryData<string> Kinds => [.. typeof(MetadataEvent).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(MetadataEvent))).Select(static type => type.Name)];

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_kind_of_event_is_declared_once(string kind) => Assert.Single(MetadataEventKinds.All, declared => declared.Type.Name == kind);

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Its_record_says_what_it_changes(string kind)
    {
        var change = ExampleOf(kind);

        var read = MetadataRecordCodec.Decode(MetadataRecordCodec.Encode(change));

        Assert.NotEqual(Text(Before), Text(Before.Apply(change)));
        Assert.Equal(Text(Before.Apply(change)), Text(Before.Apply(read)));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void A_snapshot_has_what_it_changed(string kind)
    {
        var after = Before.Apply(ExampleOf(kind));
        var position = new JournalPosition(new Offset(after.Version), new ControllerEpoch(1));

        var (restored, _) = MetadataSnapshot.Decode(MetadataSnapshot.Encode(after, position, voters: null, nowMs: 0), position);

        Assert.Equal(Text(after), Text(restored));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public void Who_missed_it_is_told_by_the_difference(string kind)
    {
        var after = Before.Apply(ExampleOf(kind));

        var caughtUp = ImageEvents.Between(Before, after).Aggregate(Before, static (image, change) => image.Apply(change));

        Assert.Equal(Text(after), Text(caughtUp));
    }

    private static MetadataEvent ExampleOf(string kind) => Assert.Single(Examples, example => example.GetType().Name == kind);

    private static PartitionImage PartitionOf(int index) => new(index, [One, new(2)], [One], One, new LeaderEpoch(4), new PartitionEpoch(9));

    private static DelegationToken TokenOf(string id) => new(id, "User:alice", "User:bob", ["User:carol"], IssuedMs: 1, MaxMs: 3, ExpiresMs: 2);

    /// <summary>Everything that an image says, whatever parts it has; but not how many events made it.</summary>
    private static string Text(ClusterImage image) =>
        Text(new object[] { image with { Version = 0 }, image.ClusterLinks, image.Mirrors, image.ProducerIdFloor, image.HasDeletedLinks })
        + Text(new object[] { image.RemoteTopics, image.RemoteSegmentCount, image.HasRemovedRemoteTopics, image.Histories });

    private static string Text(object? value) => value switch
    {
        null => "null",
        string text => $"\"{text}\"",
        IDictionary entries => $"{{{string.Join(", ", entries.Keys.Cast<object>().Select(key => $"{Text(key)}: {Text(entries[key])}").Order(StringComparer.Ordinal))}}}",
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Text))}]",
        _ when value.GetType().Namespace != typeof(ClusterImage).Namespace || value is Enum => value.ToString()!,
        _ => $"{value.GetType().Name}({string.Join(", ", value.GetType().GetProperties().Where(static property => property.GetMethod is { IsStatic: false }).Select(property => $"{property.Name} = {Text(property.GetValue(value))}"))})",
    };
}
