using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>The period in which a deleted topic can return, in milliseconds since 1970.</summary>
internal sealed record UndeleteWindow(long DeletedAtMs, long ExpiresAtMs)
{
    /// <summary>The level of <see cref="Feature.ServicesVersion"/> at which all nodes know deleted and protected topics.</summary>
    public const short Level = 2;

    public static bool IsSupported(ClusterImage image) => image.LevelOf(Feature.ServicesVersion) >= Level;
}

/// <summary>Brings a deleted topic back under a name. The reply is a <see cref="VerdictReply"/>.</summary>
/// <param name="AllowOffline">Whether it returns even if some partitions have no leader.</param>
internal sealed record UndeleteTopic(TopicId Id, string Name, bool AllowOffline = false) : ControllerCommand;

/// <summary>Destroys those of some topics that are still deleted. The reply is a <see cref="DeleteTopicsReply"/> with them.</summary>
internal sealed record PurgeDeletedTopics(ImmutableArray<TopicId> Ids) : ControllerCommand;
