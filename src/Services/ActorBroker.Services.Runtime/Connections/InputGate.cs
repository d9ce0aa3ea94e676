using ActorBroker.Model.Budgets;

namespace ActorBroker.Services.Runtime.Connections;

/// <summary>Decides whether a connection may take more input, by what its user's unstored messages hold.</summary>
/// <param name="findLease">Returns the connection's lease, which changes when the client authenticates.</param>
/// <param name="wake">Makes the connection ask again.</param>
internal sealed class InputGate(Func<MemoryLease> findLease, Action wake)
{
    /// <summary>The input that a connection may always hold, so that acknowledgements and heartbeats pass.</summary>
    public const int FreeBytes = 4096;

    /// <summary>What the read that completes a message can bring of the next one, including its buffers.</summary>
    private const int MaxLeftoverBytes = 1 << 20;

    private bool wasStoring;

    /// <summary>Gets whether the user has so little memory left that reads must be small.</summary>
    public bool IsShort => findLease().Holder.Room <= 0;

    /// <summary>Records what the connection holds.</summary>
    /// <param name="storingBytes">The messages that are released without further input.</param>
    /// <param name="partialBytes">The buffers, incomplete messages and transactions that only further input can release.</param>
    public void Update(long storingBytes, long partialBytes)
    {
        var lease = findLease();
        var total = storingBytes + partialBytes;
        lease.Set(total > FreeBytes ? total : 0);

        // An open transaction keeps its overdraft, or each connection would add to its own in turn.
        if (storingBytes == 0 && partialBytes <= (wasStoring ? MaxLeftoverBytes : 0))
        {
            lease.EndOverdraft();
        }

        if (wasStoring && storingBytes == 0 && lease.IsWaiting)
        {
            wake();
        }

        wasStoring = storingBytes > 0;
    }

    /// <param name="bufferBytes">The part of the last update that processing the input would release.</param>
    public bool MayProceed(long bufferBytes)
    {
        var lease = findLease();
        if (lease.Bytes - bufferBytes <= FreeBytes || lease.Holder.Room > 0 || (!wasStoring && lease.MayExceed(lease.Bytes)))
        {
            return true;
        }

        lease.Await(wake);
        return false;
    }
}
