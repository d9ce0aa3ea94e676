using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start;

/// <summary>Reports the node's state to a systemd unit of <c>Type=notify</c>, as described in sd_notify(3).</summary>
/// <param name="address">The socket's path, or its abstract name after an <c>@</c>.</param>
internal sealed class SystemdNotifier(string address, ILogger logger)
{
    private const int SendTimeoutMs = 5_000;

    /// <summary>Returns null unless a service manager expects notifications.</summary>
    public static SystemdNotifier? FromEnvironment(ILoggerFactory loggers) =>
        Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is { Length: > 0 } address
            ? new SystemdNotifier(address, loggers.CreateLogger("ActorBroker"))
            : null;

    /// <summary>Reports readiness once <paramref name="ready"/> has succeeded, and then the start of the shutdown.</summary>
    public async Task ReportAsync(Task ready, CancellationToken stop)
    {
        Send("STATUS=Waiting for the controller");
        await ready.WaitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ready.IsCompletedSuccessfully)
        {
            Send("READY=1\nSTATUS=Running");
        }

        stop.Register(() => Send("STOPPING=1\nSTATUS=Shutting down"));
    }

    private void Send(string state)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified) { SendTimeout = SendTimeoutMs };
            socket.Connect(new UnixDomainSocketEndPoint(address[0] == '@' ? $"\0{address[1..]}" : address));
            socket.Send(Encoding.UTF8.GetBytes(state));
        }
        catch (Exception error) when (error is SocketException or ArgumentException)
        {
            StartTrace.NotifyFailed(logger, address, error.Message);
        }
    }
}
