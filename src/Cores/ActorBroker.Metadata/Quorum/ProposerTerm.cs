using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Quorum;

/// <summary>What the parts of a proposer share.</summary>
internal sealed class ProposerTerm(ProposerOptions options)
{
    public ProposerOptions Options => options;

    /// <summary>The journal as the proposer extends it; before it serves, its node's.</summary>
    public JournalOutline Journal { get; set; } = JournalOutline.Empty;

    /// <summary>Gets or sets further nodes that hold a journal, and may therefore become voters.</summary>
    public IEnumerable<NodeId> Observers { get; set; } = [];

    /// <summary>Everything below is decided.</summary>
    public Offset Committed { get; set; }

    /// <summary>Ticks since the proposer began.</summary>
    public long Tick { get; set; }

    /// <summary>What the shell has to do when the present call ends.</summary>
    public ImmutableArray<ProposerEffect>.Builder Effects { get; } = ImmutableArray.CreateBuilder<ProposerEffect>();
}
