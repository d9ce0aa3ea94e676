using System.Diagnostics;
using System.Net.NetworkInformation;

namespace ActorBroker.Harness.Servers;

/// <summary>The installed RabbitMQ with AMQP 0-9-1 and 1.0, on free ports of 127.0.0.1. The user and password are <c>guest</c>.</summary>
public sealed class RabbitMqServer() : ForegroundServer("Starting broker... completed")
{
    private readonly int portMapperPort = FreePorts.One();
    private Process? portMapper;

    public int Port { get; } = FreePorts.One();

    /// <summary>Gets the port that requires TLS with a client certificate from <see cref="Certificates"/>.</summary>
    public int TlsPort { get; } = FreePorts.One();

    public TestCertificates Certificates { get; } = new();

    /// <summary>Evaluates an Erlang expression in the server. This is much cheaper than <c>rabbitmqctl</c>.</summary>
    public Task EvaluateAsync(string expression) => RunAsync(Erlang(
        "erl", "-noshell", "-hidden", "-sname", "tool@localhost",
        "-eval", $"erpc:call(test@localhost, fun() -> {expression} end), halt()."));

    public override async ValueTask DisposeAsync()
    {
        await KillAsync();
        portMapper?.Kill();
        portMapper?.Dispose();
        Certificates.Dispose();
        await base.DisposeAsync();
    }

    protected override async Task<ProcessStartInfo> PrepareAsync()
    {
        using var certificate = Certificates.Issue("CN=rabbit");
        var identity = Certificates.WriteKeyStore("server.pem", certificate);
        await File.WriteAllTextAsync($"{Folder}/plugins", "[rabbitmq_amqp1_0].\n");
        await File.WriteAllLinesAsync($"{Folder}/rabbitmq.conf",
        [
            $"listeners.tcp.1 = 127.0.0.1:{Port}", $"listeners.ssl.1 = 127.0.0.1:{TlsPort}",
            $"ssl_options.certfile = {identity}", $"ssl_options.keyfile = {identity}", $"ssl_options.cacertfile = {Certificates.RootFile}",
            "ssl_options.verify = verify_peer", "ssl_options.fail_if_no_peer_cert = true",
        ]);
        portMapper ??= Process.Start(Erlang("epmd"));
        await Eventually.Holds(() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .Any(listener => listener.Port == portMapperPort));
        return Erlang("/usr/lib/rabbitmq/bin/rabbitmq-server");
    }

    private ProcessStartInfo Erlang(string program, params string[] arguments) => new(program, arguments)
    {
        WorkingDirectory = Folder,
        Environment =
        {
            ["HOME"] = Folder,
            ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
            ["ERL_EPMD_PORT"] = $"{portMapperPort}",
            // Erlang's schedulers otherwise spin while idle.
            ["ERL_AFLAGS"] = "+S 1 +sbwt none +sbwtdcpu none +sbwtdio none -kernel inet_dist_use_interface {127,0,0,1}",
            ["RABBITMQ_SCHEDULER_BIND_TYPE"] = "u",
            ["RABBITMQ_NODENAME"] = "test@localhost",
            ["RABBITMQ_DIST_PORT"] = $"{FreePorts.One()}",
            ["RABBITMQ_CONFIG_FILE"] = $"{Folder}/rabbitmq.conf",
            ["RABBITMQ_ENABLED_PLUGINS_FILE"] = $"{Folder}/plugins",
            ["RABBITMQ_MNESIA_BASE"] = Folder,
            ["RABBITMQ_LOG_BASE"] = Folder,
        },
    };
}
