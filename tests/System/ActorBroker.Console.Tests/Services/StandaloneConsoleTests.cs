using System.Net;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Console.Tests.Hosting;
using ActorBroker.Node;
using ActorBroker.Services;
using ActorBroker.WebConsole.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Console.Tests.Services;

/// <summary>The public <see cref="ConsoleServer"/> has no in-process transport, and logs users in through the listener.</summary>
public sealed class StandaloneConsoleTests
{
    [Fact]
    public async Task It_requires_a_login_and_then_serves_the_api()
    {
        var directory = Scratch.Create("standalone-");
        string[] settings =
        [
            $"log.dirs={directory.FullName}", "listeners=SASL_PLAINTEXT://127.0.0.1:0", "first-users=admin:a",
            "sasl.enabled.mechanisms=SCRAM-SHA-512",
        ];
        var options = OptionsLoader.Load(new SettingSources { Sets = settings }).Options;
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await node.Ready;
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            using var stop = new CancellationTokenSource();
            var server = new ConsoleServer(listener.Server, new(), new ConsoleNode(options, () => node), NullLoggerFactory.Instance, null);
            var serving = Task.Run(async () => await server.ServeAsync(await listener.AcceptSocketAsync(), stop.Token));
            using var browser = new Browser(new Uri($"http://{listener.LocalEndpoint}"));

            Assert.Equal(HttpStatusCode.Unauthorized, (await browser.SendAsync("GET", "/users")).Status);
            await browser.SendAsync("POST", "/session", new { user = "admin", password = "a" });
            Assert.Contains("admin", $"{await browser.GetAsync("/users")}");

            await stop.CancelAsync();
            await serving.WaitAsync(Eventually.Deadline);
        }

        directory.Delete(recursive: true);
    }
}
