using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Platform;

/// <summary>A connection's memory and file descriptor. They count for its address until it has a user. This class is thread-safe.</summary>
/// <param name="descriptor">The socket's number, which shows how many descriptors were in use; -1 if it has none.</param>
/// <param name="bytes">The memory of the idle connection.</param>
internal sealed class ConnectionLease(MemoryBudget budget, long descriptor, long bytes) : IDisposable
{
    /// <summary>The buffers and native state of a TLS session.</summary>
    public const int TlsBytes = 48 << 10;

    private readonly Lock gate = new();
    private MemoryLease? lease;
    private bool isDisposed;

    /// <summary>Returns -1 on Windows, whose handles have no order or limit.</summary>
    public static long DescriptorOf(Socket socket) => OperatingSystem.IsWindows() ? -1 : socket.SafeHandle.DangerousGetHandle();

    /// <summary>Counts a connection that has not authenticated. Returns why it must be closed, or null.</summary>
    /// <param name="isKafka">Kafka's clients count separately, so that other protocols at their address cannot crowd them out.</param>
    public string? Admit(IPAddress address, bool isKafka = false) =>
        MoveTo(budget.AccountOf($"{(isKafka ? "Kafka" : "Address")}:{address}"));

    /// <summary>Counts the connection for its user. Returns why it must be closed, or null.</summary>
    public string? Assign(string principal)
    {
        var account = budget.AccountOf(principal);
        var descriptors = DescriptorBudget.Current;
        return account.Sockets >= descriptors.MinSocketsPerUser && descriptor >= descriptors.UserCeiling
            ? $"the node is short of file descriptors, and {principal} has {account.Sockets} connections; close some, or raise ulimit -n"
            : MoveTo(account);
    }

    public void Dispose()
    {
        lock (gate)
        {
            isDisposed = true;
            Release();
        }
    }

    private string? MoveTo(MemoryAccount account)
    {
        lock (gate)
        {
            if (isDisposed || lease?.Holder.Account == account)
            {
                return null;
            }

            var next = new MemoryLease(account[MemoryUse.Connections]);
            if (!next.TrySet(bytes))
            {
                return next.Holder.Deny();
            }

            Release();
            account.CountSockets(+1);
            lease = next;
            return null;
        }
    }

    private void Release()
    {
        lease?.Holder.Account.CountSockets(-1);
        lease?.Dispose();
        lease = null;
    }
}
