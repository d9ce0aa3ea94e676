using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Coordination.Tests.ConsumerGroups;
using ActorBroker.Coordination.Tests.Groups;

namespace ActorBroker.Coordination.Tests.StreamsGroups;

/// <summary>A streams group whose members say as little as they may: an application that reads <c>in</c> with four partitions, and counts in <c>state</c>.</summary>
public abstract class StreamsFixture
{
    private protected StreamsFixture()
    {
        Topics.Set("in", 4);
        Topics.Set("state", 4);
        Group = new GroupHarness(null, new StreamsGroupKind(Topics, _ => Settings));
    }

    private protected TestCatalog Topics { get; } = new();

    private protected GroupHarness Group { get; }

    private protected StreamsGroupSettings Settings { get; set; } = new() { InitialRebalanceDelayMs = 0, AssignmentIntervalMs = 0 };

    private protected StreamsTopology Topology { get; set; } = new(1, [Part("0", ["in"], changelogs: [Own("state")])]);

    private protected GroupState State => Group.Overview!.State;

    private protected static Subtopology Part(
        string id, ValueList<string> sources, ValueList<StreamsTopic>? changelogs = null, ValueList<string>? sinks = null, ValueList<StreamsTopic>? repartitioned = null, ValueList<CopartitionGroup>? copartitioned = null) =>
        new(id, sources, [], changelogs ?? [], sinks ?? [], repartitioned ?? [], copartitioned ?? []);

    private protected static StreamsTopic Own(string name, int partitions = 0) => new(name, partitions, 0, []);

    /// <param name="process">Null: one of its own.</param>
    private protected StreamsHeartbeatReply Join(string memberId, string? process = null, StreamsTopology? topology = null, StreamsEndpoint? endpoint = null) => Group.Call<StreamsHeartbeatReply>(token => new StreamsHeartbeat(
        token, memberId, 0, -1, "client", "/127.0.0.1", null, 60_000, topology ?? Topology, StreamsTasks.None, process ?? memberId, endpoint, [], false));

    /// <param name="owned">Active tasks of part 0; null when the member does not say.</param>
    private protected StreamsHeartbeatReply Beat(string memberId, int epoch, int[]? owned = null, bool isShutdown = false, int endpointEpoch = 0) => Group.Call<StreamsHeartbeatReply>(token => new StreamsHeartbeat(
        token, memberId, epoch, endpointEpoch, "client", "/127.0.0.1", null, -1, null, owned is null ? null : StreamsTasks.None with { Active = [.. owned.Select(static partition => new TaskId("0", partition))] },
        null, null, null, isShutdown));

    /// <summary>Creates a heartbeat of version 1, which is a join if the epoch is 0.</summary>
    private protected StreamsHeartbeat Heartbeat(string memberId, int epoch = 0, string? instanceId = null) => new(
        default, memberId, epoch, 0, "client", "/127.0.0.1", null, 60_000, epoch == 0 ? Topology : null,
        epoch == 0 ? StreamsTasks.None : null, epoch == 0 ? instanceId ?? memberId : null, null, null, false)
    { Version = 1, InstanceId = instanceId };

    private protected StreamsHeartbeatReply Send(StreamsHeartbeat request) =>
        Group.Call<StreamsHeartbeatReply>(token => request with { Token = token });

    private protected DescribedStreamsGroup Describe() => Group.Call<DescribedStreamsGroup>(static token => new DescribeStreamsGroup(token));

    private protected GroupExplanation Explain() => Group.Call<GroupReply.Explain>(static token => new GroupRequest.Explain(token)).Explanation!;

    /// <summary>The epoch, active and standby tasks; null when the member is told of none.</summary>
    private protected static (int Epoch, string? Tasks) Told(StreamsHeartbeatReply reply) => (reply.MemberEpoch, reply.Tasks is { } tasks ? Text(tasks) : null);

    private protected static string Text(StreamsTasks tasks) => $"{string.Join(' ', tasks.Active)} / {string.Join(' ', tasks.Standby)}";
}
