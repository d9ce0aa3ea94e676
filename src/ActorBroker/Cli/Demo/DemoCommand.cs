using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Options;
using ActorBroker.Model;
using ActorBroker.Network;

namespace ActorBroker.Cli.Demo;

/// <summary><c>demo</c>: a temporary node with a small, running shop.</summary>
internal sealed class DemoCommand(CommandContext context)
{
    private const int DefaultPort = 9092;
    private const int DefaultConsolePort = 8080;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(2);

    private readonly Option<int?> port = CommonOptions.Number(
        "--port", $"The port for Kafka clients, or 0 for any. Default: {DefaultPort}, or any if that is in use.");
    private readonly Option<int?> consolePort = CommonOptions.Number(
        "--console-port", $"The port of the console, or 0 for any. Default: {DefaultConsolePort}, or any if that is in use.");
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print one line of JSON when the demo is ready.");

    public static Command Build(CommandContext context)
    {
        var self = new DemoCommand(context);
        var command = new Command("demo", "Run a temporary node with a small shop to explore. Ctrl+C stops it and deletes its data.")
        {
            self.port, self.consolePort, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private static int ChoosePort(ParseResult arguments, Option<int?> option, int preferred)
    {
        var given = arguments.GetValue(option);
        if (given is < 0 or > IPEndPoint.MaxPort)
        {
            throw CommandException.Usage($"{option.Name}: {given} is not a valid port. Use 1 to {IPEndPoint.MaxPort}, or 0 for any.");
        }

        try
        {
            ListeningSocket.Open(new IPEndPoint(IPAddress.Loopback, given ?? preferred), backlog: 1).Dispose();
            return given ?? preferred;
        }
        catch (SocketException error)
        {
            return given is null
                ? 0
                : throw new CommandException($"failed to listen on 127.0.0.1:{given}: {error.Message}. Choose another {option.Name}.");
        }
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken stopping)
    {
        var ports = (Broker: ChoosePort(arguments, port, DefaultPort), Console: ChoosePort(arguments, consolePort, DefaultConsolePort));

        // The printed commands must never reach another cluster.
        var isDefaultTarget = ports == (DefaultPort, DefaultConsolePort) && ContextsFile.Read(context).Current is null
            && string.IsNullOrEmpty(context.FindVariable(ContextsFile.NameVariable));

        // The signal handlers are installed at the first wait, which must precede the first file.
        await Task.Yield();
        using var directory = new TemporaryDirectory("demo");
        await using var node = new DemoNode(directory, ports.Broker, ports.Console);
        try
        {
            var addresses = await node.StartAsync(stopping);
            await DemoShop.CreateTopicsAsync(addresses, stopping);
            await RunShopAsync(
                node, addresses, () => Print(addresses, directory.FullName, isDefaultTarget, arguments.GetValue(json)), stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // A signal is the normal way to stop.
        }

        return ExitCode.Ok;
    }

    private async Task RunShopAsync(DemoNode node, DemoAddresses addresses, Action onReady, CancellationToken stopping)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var applications = new DemoApplications(addresses.BootstrapServer);
        var (billing, mailer) = (applications.BillAsync(stop.Token), applications.MailAsync(stop.Token));
        var accounting = applications.AccountAsync(stop.Token);
        try
        {
            var started = DemoShop.StartServicesAsync(addresses, applications.FirstOrder, stop.Token);
            await await Task.WhenAny(started, billing, mailer, accounting, node.Ended).WaitAsync(StartTimeout, stopping);
            onReady();

            // The user may delete a topic or a group. That stops an application, but not the demo.
            _ = WarnOnFailureAsync(DemoShop.Billing, billing, stop.Token);
            _ = WarnOnFailureAsync(DemoShop.Mailer, mailer, stop.Token);
            _ = WarnOnFailureAsync(DemoShop.Accounting, accounting, stop.Token);
            await node.Ended.WaitAsync(stopping);
        }
        catch (TimeoutException)
        {
            throw new CommandException(
                $"the shop did not start within {StartTimeout.TotalSeconds} s. The node's log ends with:\n{node.ReadEndOfLog()}");
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(billing, mailer, accounting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WarnOnFailureAsync(string name, Task application, CancellationToken stop)
    {
        await application.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (application.Exception?.InnerException is { } error && !stop.IsCancellationRequested)
        {
            context.Warn($"the demo's {name} application stopped: {ErrorText.Of(error)}");
        }
    }

    private void Print(DemoAddresses addresses, string directory, bool isDefaultTarget, bool isJson)
    {
        var suggestions = DemoSuggestion.For(addresses, isDefaultTarget);
        var stations = DemoSuggestion.ForOrder(addresses, isDefaultTarget);
        if (isJson)
        {
            var actions = suggestions.Select(static one => new { title = one.Title, action = one.Action });
            context.JsonLine(new
            {
                bootstrapServer = addresses.BootstrapServer, console = addresses.Console, directory, suggestions = actions,
                amqp = addresses.Amqp, mqtt = addresses.Mqtt,
                order = stations.Select(static one => new { title = one.Title, action = one.Action }),
            });
        }
        else
        {
            context.Line($"""
                The demo shop is open.
                  Kafka clients  {addresses.BootstrapServer}
                  AMQP clients   {addresses.Amqp}
                  MQTT clients   {addresses.Mqtt}
                  console        {addresses.Console}
                  data and log   {directory}

                Five things to try, in a browser and a second terminal:
                """);
            foreach (var (index, suggestion) in suggestions.Index())
            {
                context.Line($"{Environment.NewLine}  {index + 1}. {suggestion.Title}:{Environment.NewLine}     {suggestion.Action}");
            }

            context.Line($"{Environment.NewLine}A till has sent order 42 over MQTT. Follow it through the shop:{Environment.NewLine}");
            Array.ForEach(stations, station => context.Line($"  {station.Title,-6} {station.Action}"));
            context.Line($"{Environment.NewLine}Ctrl+C stops the demo and deletes its data.");
        }

        context.Out.Flush();
    }
}
