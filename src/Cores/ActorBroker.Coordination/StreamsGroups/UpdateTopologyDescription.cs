using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Stores the description of a streams group's topology (KIP-1331).</summary>
/// <param name="Description">The encoded description. The coordinator does not interpret it.</param>
internal sealed record UpdateTopologyDescription(RequestToken Token, string MemberId, int TopologyEpoch, byte[] Description)
    : ModernGroupRequest(Token, GroupType.Streams)
{
    public override TopologyDescriptionUpdated Refuse(CoordinatorError error) => new(error);
}

internal sealed record TopologyDescriptionUpdated(CoordinatorError Error, string? Message = null) : ModernGroupReply(Error, Message)
{
    public override TopologyDescriptionUpdated Refuse(CoordinatorError error) => new(error);
}
