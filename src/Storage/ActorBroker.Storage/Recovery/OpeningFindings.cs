using ActorBroker.Model;

namespace ActorBroker.Storage.Recovery;

/// <summary>The damage that opening a log has found.</summary>
internal sealed class OpeningFindings
{
    /// <summary>Gets the messages for the operator. Each names a file or directory.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Gets the base offsets of closed segments that were kept although they are damaged.</summary>
    public HashSet<Offset> DamagedSegments { get; } = [];

    /// <summary>Gets whether the log may lack acknowledged records, so that the replica must not be elected.</summary>
    public bool HasLostRecords { get; private set; }

    public void NoteLoss(string problem)
    {
        HasLostRecords = true;
        Warnings.Add($"{problem}. This replica may have lost records. Check the disk.");
    }
}
