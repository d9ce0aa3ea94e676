using System.Net;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Streams;

/// <summary>The query endpoints of the group's members, from the latest response that listed them. Thread-safe.</summary>
internal sealed class StreamEndpoints
{
    private volatile List<StreamsGroupHeartbeatResponse.EndpointToPartitions> members = [];

    public void Update(List<StreamsGroupHeartbeatResponse.EndpointToPartitions> latest) => members = latest;

    public IEnumerable<DnsEndPoint> Find(IEnumerable<string> topics, int partition, bool isActive) => members
        .Where(member => (isActive ? member.ActivePartitions : member.StandbyPartitions)
            .Exists(topic => topics.Contains(topic.Topic) && topic.Partitions.Contains(partition)))
        .Select(static member => new DnsEndPoint(member.UserEndpoint.Host, member.UserEndpoint.Port))
        .Distinct();
}
