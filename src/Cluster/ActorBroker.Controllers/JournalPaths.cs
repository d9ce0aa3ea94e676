using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Controllers;

/// <summary>The paths of the journal replicas.</summary>
/// <param name="All">Also those of the controller nodes that have no vote.</param>
internal sealed record JournalPaths(ImmutableDictionary<NodeId, string> Voters, ImmutableDictionary<NodeId, string> All);

/// <summary>Published on the event stream when this node's journal names other voters than before.</summary>
internal sealed record VotersChanged;
