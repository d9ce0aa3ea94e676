using System.Net;
using ActorBroker.Model.Budgets;
using ActorBroker.Platform;

namespace ActorBroker.Services.Runtime.Listeners;

/// <summary>All that a client's connection leases from the node's budget. It ends with the connection.</summary>
internal sealed class ConnectionMemory(MemoryBudget budget, IPAddress address, long descriptor, long idleBytes) : IDisposable
{
    private readonly Lock gate = new();
    private readonly ConnectionLease connection = new(budget, descriptor, idleBytes);
    private bool isFinal;

    /// <summary>Gets the lease for messages that are arriving, or are not yet stored.</summary>
    public MemoryLease Input { get; private set; } = budget.Lease($"Address:{address}", MemoryUse.Publishes);

    /// <summary>Gets the lease for channels, links, consumers and subscriptions.</summary>
    public MemoryLease Objects { get; private set; } = budget.Lease($"Address:{address}", MemoryUse.Connections);

    /// <summary>Gets the lease for deliveries that no queue accounts for.</summary>
    public MemoryLease Output { get; private set; } = budget.Lease($"Address:{address}", MemoryUse.Deliveries);

    /// <summary>Creates leases for a connection that has no socket.</summary>
    public static ConnectionMemory CreateUnlimited() => new(MemoryBudget.Unlimited, IPAddress.None, -1, 0);

    /// <exception cref="ServiceException">The address has too many connections that have not authenticated.</exception>
    public void Admit() => ThrowIfRefused(connection.Admit(address));

    /// <summary>Moves the leases to the connection's first principal.</summary>
    /// <exception cref="ServiceException">The principal holds too much memory, or too many descriptors.</exception>
    public void Assign(string principal)
    {
        lock (gate)
        {
            if (!isFinal)
            {
                ThrowIfRefused(connection.Assign(principal));
                isFinal = true;
                Input = Move(Input);
                Objects = Move(Objects);
                Output = Move(Output);
            }
        }

        MemoryLease Move(MemoryLease earlier)
        {
            var moved = budget.Lease(principal, earlier.Holder.Use);
            moved.Set(earlier.Bytes);
            earlier.Dispose();
            return moved;
        }
    }

    public void Dispose()
    {
        lock (gate)
        {
            isFinal = true;
            connection.Dispose();
            Input.Dispose();
            Objects.Dispose();
            Output.Dispose();
        }
    }

    private static void ThrowIfRefused(string? reason)
    {
        if (reason is not null)
        {
            throw new ServiceException(429, "TOO_MANY_CONNECTIONS", $"The connection is refused: {reason}.");
        }
    }
}
