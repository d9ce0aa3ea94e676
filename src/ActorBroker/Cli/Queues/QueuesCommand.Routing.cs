using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;
using static ActorBroker.Cli.Queues.ManagementClient;

namespace ActorBroker.Cli.Queues;

/// <summary>The actions on exchanges, bindings, policies, virtual hosts and connections.</summary>
internal sealed partial class QueuesCommand
{
    private static async Task ListExchangesAsync(QueuesCall call) => call.Print.Table(
        await call.GetAsync<JsonArray>(call.Scoped("exchanges")), ("VHOST", "vhost"), ("NAME", "name"), ("TYPE", "type"),
            ("DURABLE", "durable"),
        ("INTERNAL", "internal"), ("POLICY", "policy"), ("ARGUMENTS", "arguments"));

    private static async Task ListBindingsAsync(QueuesCall call) =>
        call.Print.Bindings(await call.GetAsync<JsonArray>(call.Scoped("bindings")));

    private static async Task ListPoliciesAsync(QueuesCall call) => call.Print.Table(
        await call.GetAsync<JsonArray>(call.Scoped("policies")), ("VHOST", "vhost"), ("NAME", "name"), ("PATTERN", "pattern"),
        ("APPLY-TO", "apply-to"), ("#PRIORITY", "priority"), ("DEFINITION", "definition"));

    private static async Task ListVirtualHostsAsync(QueuesCall call) => call.Print.Table(
        call.ChosenHost is null ? await call.GetAsync<JsonArray>("vhosts") : [await call.GetAsync<JsonObject>(call.Scoped("vhosts"))],
        ("NAME", "name"), ("DEFAULT-QUEUE-TYPE", "default_queue_type"), ("#MESSAGES", "messages"), ("DESCRIPTION", "description"));

    private static async Task ListConnectionsAsync(QueuesCall call)
    {
        var response =
            await call.SendAsync(HttpMethod.Get, call.ChosenHost is null ? "connections" : $"{call.Scoped("vhosts")}/connections");
        call.Print.Table(
            response.Json, ("NAME", "name"), ("CLIENT", "user_provided_name"), ("USER", "user"), ("VHOST", "vhost"), ("NODE", "node"),
            ("STATE", "state"), ("#CHANNELS", "channels"));
        if (response.Headers.TryGetValue("X-Unavailable-Nodes", out var nodes))
        {
            throw new CommandException($"the list is incomplete: node {nodes} did not respond.");
        }
    }

    private async Task CreateExchangeAsync(QueuesCall call)
    {
        var body = new JsonObject { ["type"] = call.Required(type), ["durable"] = true, ["arguments"] = ReadArguments(call) };
        ReportCreation(call, await call.SendAsync(HttpMethod.Put, ExchangePath(call), body), "exchange", call.Required(exchange));
    }

    private async Task DeleteExchangeAsync(QueuesCall call)
    {
        await ConfirmAsync(call, $"Delete exchange {call.Required(exchange)} with its bindings?");
        await call.SendAsync(HttpMethod.Delete, $"{ExchangePath(call)}?if-unused={Flag(call, ifUnused)}");
        call.Report(call.Required(exchange), $"Deleted exchange {call.Required(exchange)}.");
    }

    private async Task BindAsync(QueuesCall call)
    {
        var (path, destination) = BindingPath(call);
        var body = new JsonObject { ["routing_key"] = call.Parsed.GetValue(routingKey) ?? "", ["arguments"] = ReadArguments(call) };
        await call.SendAsync(HttpMethod.Post, path, body);
        call.Report(destination, $"Bound exchange {call.Required(exchange)} to {destination}.");
    }

    private async Task UnbindAsync(QueuesCall call)
    {
        var ((path, destination), key, table) = (BindingPath(call), call.Parsed.GetValue(routingKey) ?? "", ReadArguments(call));
        var binding = QueuePrinter.Items(await call.GetAsync<JsonArray>(path))
            .FirstOrDefault(one => $"{one["routing_key"]}" == key && JsonNode.DeepEquals(one["arguments"], table))
            ?? throw new CommandException($"no binding to {destination} has this routing key and these arguments. See --bindings.");
        await call.SendAsync(HttpMethod.Delete, $"{path}/{PathOf($"{binding["properties_key"]}")}");
        call.Report(destination, $"Unbound exchange {call.Required(exchange)} from {destination}.");
    }

    private async Task SetPolicyAsync(QueuesCall call)
    {
        var body = new JsonObject
        {
            ["pattern"] = call.Required(pattern), ["apply-to"] = call.Parsed.GetValue(applyTo)?.ToLowerInvariant() ?? "all",
            ["priority"] = call.Parsed.GetValue(priority) ?? 0, ["definition"] = ReadArguments(call),
        };
        await call.SendAsync(HttpMethod.Put, PathOf("policies", call.VirtualHost, call.Required(policy)), body);
        call.Report(call.Required(policy), $"Set policy {call.Required(policy)}.");
    }

    private async Task DeletePolicyAsync(QueuesCall call)
    {
        await ConfirmAsync(call, $"Delete policy {call.Required(policy)}?");
        await call.SendAsync(HttpMethod.Delete, PathOf("policies", call.VirtualHost, call.Required(policy)));
        call.Report(call.Required(policy), $"Deleted policy {call.Required(policy)}.");
    }

    private async Task CreateVirtualHostAsync(QueuesCall call) =>
        ReportCreation(call, await call.SendAsync(HttpMethod.Put, PathOf("vhosts", call.Required(vhost))), "virtual host",
            call.VirtualHost);

    private async Task DeleteVirtualHostAsync(QueuesCall call)
    {
        var question = $"Delete virtual host {call.Required(vhost)} with all its queues and messages?";
        await context.ConfirmDeletionAsync(question, call.Parsed.GetValue(yes), async () =>
        {
            var queues = await call.GetAsync<JsonArray>(call.Scoped("queues"));
            return [$"This deletes {queues.Count} queue(s) with {queues.Sum(static one => (long?)one?["messages"])} message(s)."];
        }, call.Cancellation);
        await call.SendAsync(HttpMethod.Delete, call.Scoped("vhosts"));
        call.Report(call.VirtualHost, $"Deleted virtual host {call.VirtualHost}.");
    }

    private async Task DisconnectAsync(QueuesCall call)
    {
        if (call.ChosenHost is not null)
        {
            throw CommandException.Usage($"{vhost.Name} cannot be used with --disconnect.");
        }

        await ConfirmAsync(call, $"Close connection {call.Required(connection)}? Its exclusive queues are deleted.");
        await call.SendAsync(HttpMethod.Delete, PathOf("connections", call.Required(connection)));
        call.Report(call.Required(connection), $"Closed connection {call.Required(connection)}.");
    }

    private string ExchangePath(QueuesCall call) => PathOf("exchanges", call.VirtualHost, call.Required(exchange));

    private (string Path, string Destination) BindingPath(QueuesCall call)
    {
        var (kind, destination) = (call.Parsed.GetValue(queue), call.Parsed.GetValue(toExchange)) switch
        {
            ({ } name, null) => ("q", name),
            (null, { } name) => ("e", name),
            _ => throw CommandException.Usage($"exactly one of {queue.Name} and {toExchange.Name} is required."),
        };
        return (PathOf("bindings", call.VirtualHost, "e", call.Required(exchange), kind, destination), destination);
    }
}
