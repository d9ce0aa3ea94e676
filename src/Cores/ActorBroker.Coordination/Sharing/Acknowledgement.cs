using ActorBroker.Model;

namespace ActorBroker.Coordination.Sharing;

/// <summary>What a member says of a record that it has. The numbers are those of the wire.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>There is no record at this offset.</summary>
    Gap = 0,

    Accept = 1,

    /// <summary>Somebody else may try.</summary>
    Release = 2,

    /// <summary>Nobody shall have it again.</summary>
    Reject = 3,

    /// <summary>The member needs it for longer (KIP-1222).</summary>
    Renew = 4,
}

/// <summary>What a member says of records next to each other.</summary>
/// <param name="Types">One for all of them, or one for each.</param>
public readonly record struct Acknowledgement(Offset First, Offset Last, IReadOnlyList<AcknowledgeType> Types)
{
    /// <summary>The type of the record at <paramref name="at"/>, and the last offset up to which it is the same.</summary>
    public AcknowledgeType TypeAt(Offset at, out Offset last)
    {
        last = Last;
        if (Types.Count == 1)
        {
            return Types[0];
        }

        var index = (int)(at - First);
        var type = Types[index];
        while (++index < Types.Count)
        {
            if (Types[index] != type)
            {
                last = First + (index - 1);
                break;
            }
        }

        return type;
    }
}

/// <summary>What came of acknowledgements.</summary>
public enum AcknowledgeResult
{
    /// <summary>There is nothing to store.</summary>
    Done,

    /// <summary>They count when the next write has succeeded.</summary>
    AwaitsWrite,

    /// <summary>The member does not have one of the records. Nothing was changed.</summary>
    InvalidRecordState,

    /// <summary>They go beyond what was ever delivered. Nothing was changed.</summary>
    InvalidRequest,
}
