using System.Diagnostics;

namespace ActorBroker.Harness.Servers;

/// <summary>ActiveMQ Classic without authentication, from the launcher that <c>CONNECTOR_PEERS</c> names.</summary>
public sealed class ActiveMqServer() : ForegroundServer("ready")
{
    public static bool IsAvailable => !string.IsNullOrEmpty(Launcher);

    /// <summary>Gets the AMQP port. OpenWire is on the next one.</summary>
    public int Port { get; } = FreePorts.With(1);

    private static string? Launcher => Environment.GetEnvironmentVariable("CONNECTOR_PEERS");

    protected override Task<ProcessStartInfo> PrepareAsync() =>
        Task.FromResult(new ProcessStartInfo(Launcher!, ["activemq", Folder, $"{Port}"])
        {
            Environment = { ["JAVA_TOOL_OPTIONS"] = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC" },
        });
}
