using System.CommandLine;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Options;
using ActorBroker.Model.Text;
using static ActorBroker.Cli.Queues.ManagementClient;

namespace ActorBroker.Cli.Queues;

/// <summary><c>queues</c>: operates queues and their routing through the management API.</summary>
internal sealed partial class QueuesCommand
{
    private readonly CommandContext context;
    private readonly ClusterAccess access = new();
    private readonly Option<string?> url = CommonOptions.Text(
        UrlOption, "url", "The management API. Default: http://HOST:8080/rabbitmq on the bootstrap servers.");
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> vhost = CommonOptions.Text(
        "--vhost", "name", "The virtual host. Default: all for lists, --import and --export, and otherwise /.");
    private readonly Option<string?> queue = CommonOptions.Text("--queue", "name", "The queue, or the path of a Service Bus entity.");
    private readonly Option<string?> subqueue = CommonOptions.Word(
        "--subqueue", "With --peek or --purge: use a Service Bus entity's dead letters.", "dead-letters", "transfer-dead-letters");
    private readonly Option<string?> exchange = CommonOptions.Text("--exchange", "name", "The exchange. In a binding, it is the source.");
    private readonly Option<string?> toExchange =
        CommonOptions.Text("--to-exchange", "name", "A binding's destination, instead of --queue.");
    private readonly Option<string?> routingKey = CommonOptions.Text("--routing-key", "key", "A binding's routing key. Default: empty.");
    private readonly Option<string?> type = CommonOptions.Text(
        "--type", "type", "classic, quorum or stream for a queue; direct, fanout, topic, headers or x-delayed-message for an exchange.");
    private readonly Option<bool> transient = CommonOptions.Flag("--transient", "With --create: keep the messages in one node's memory.");
    private readonly Option<string[]> arguments = CommonOptions.Texts(
        "--argument", "key=value", "An argument, or a key of a policy. Numbers, true, false and quoted strings are read as JSON.");
    private readonly Option<bool> ifEmpty = CommonOptions.Flag("--if-empty", "With --delete: fail if the queue has unfinished messages.");
    private readonly Option<bool> ifUnused =
        CommonOptions.Flag("--if-unused", "Fail if the queue has consumers, or the exchange has bindings.");
    private readonly Option<int?> count =
        CommonOptions.Number("--max-messages", "The number of messages. Default: 10 to peek, and all to replay.");
    private readonly Option<string?> toQueue = CommonOptions.Text("--to-queue", "name", "With --replay: move all messages to this queue.");
    private readonly Option<string?> policy = CommonOptions.Text("--policy", "name", "The policy.");
    private readonly Option<string?> pattern = CommonOptions.Text("--pattern", "regex", "The names that the policy applies to.");
    private readonly Option<string?> applyTo = CommonOptions.Word(
        "--apply-to", "What the policy applies to. Default: all.", "all", "queues", "classic_queues", "quorum_queues", "streams",
        "exchanges");
    private readonly Option<int?> priority =
        CommonOptions.Number("--priority", "Only the matching policy with the highest priority applies.");
    private readonly Option<string?> connection = CommonOptions.Text("--connection", "name", "The connection, as --connections names it.");
    private readonly Option<string?> file = CommonOptions.Text("--file", "file", "With --import: the definitions, or an emulator's file.");
    private readonly Option<bool> allowKafka = CommonOptions.Flag("--allow-kafka", "Let new users also use Kafka, REST and the console.");
    private readonly Option<bool> dryRun = CommonOptions.Flag("--dry-run", "Report what would be done, and change nothing.");
    private readonly Option<bool> yes = CommonOptions.Yes();
    private readonly Dictionary<Option<bool>, (Func<QueuesCall, Task> Run, Option[] Options)> actions = [];

    private QueuesCommand(CommandContext context)
    {
        this.context = context;
        Add("--list", "List the queues with their messages and consumers.", ListAsync);
        Add("--describe", "Show a queue's counts, settings, bindings and consumers.", DescribeAsync, queue);
        Add("--create", "Create a queue.", CreateAsync, queue, type, transient, arguments);
        Add("--delete", "Delete a queue with its messages.", DeleteAsync, queue, ifEmpty, ifUnused, yes);
        Add("--purge", "Delete a queue's ready messages.", PurgeAsync, queue, subqueue, yes);
        Add("--pause", "Stop delivering a durable queue's messages. Publishers continue.", call => SteerAsync(call, isPause: true), queue);
        Add("--resume", "Deliver a paused queue's messages again.", call => SteerAsync(call, isPause: false), queue);
        Add("--protect", "Protect a durable queue against deletion.", call => ProtectAsync(call, isProtected: true), queue);
        Add("--unprotect", "Lift a queue's protection against deletion.", call => ProtectAsync(call, isProtected: false), queue);
        Add("--peek", "Show a queue's oldest ready messages without consuming them.", PeekAsync, queue, subqueue, count);
        Add("--replay", "Move dead letters back to their queues. Exit with 1 if any stay.", ReplayAsync, queue, count, toQueue, yes);
        Add("--exchanges", "List the exchanges.", ListExchangesAsync);
        Add("--create-exchange", "Create a durable exchange.", CreateExchangeAsync, exchange, type, arguments);
        Add("--delete-exchange", "Delete an exchange with its bindings.", DeleteExchangeAsync, exchange, ifUnused, yes);
        Add("--bindings", "List the bindings.", ListBindingsAsync);
        Add("--bind", "Bind an exchange to a queue or another exchange.", BindAsync, exchange, queue, toExchange, routingKey, arguments);
        Add("--unbind", "Delete a binding.", UnbindAsync, exchange, queue, toExchange, routingKey, arguments);
        Add("--policies", "List the policies.", ListPoliciesAsync);
        Add("--set-policy", "Create or replace a policy.", SetPolicyAsync, policy, pattern, applyTo, priority, arguments);
        Add("--delete-policy", "Delete a policy.", DeletePolicyAsync, policy, yes);
        Add("--vhosts", "List the virtual hosts.", ListVirtualHostsAsync);
        Add("--create-vhost", "Create a virtual host.", CreateVirtualHostAsync);
        Add("--delete-vhost", "Delete a virtual host with its queues and messages.", DeleteVirtualHostAsync, yes);
        Add("--connections", "List the clients' connections.", ListConnectionsAsync);
        Add("--disconnect", "Close a connection.", DisconnectAsync, connection, yes);
        Add("--import", "Import RabbitMQ's definitions file, or an Azure emulator's Config.json or appsettings.json.", ImportAsync,
            file, dryRun, allowKafka);
        Add("--migrate", "Copy a running RabbitMQ's definitions, and move its messages here. Exit with 1 if any may remain.", MigrateAsync,
            source, sourceAmqp, targetAmqp, queue, follow, definitionsOnly, dryRun, yes);
        Add("--export", "Print the definitions in RabbitMQ's format.", ExportAsync);

        void Add(string flag, string description, Func<QueuesCall, Task> run, params Option[] options) =>
            actions.Add(CommonOptions.Flag(flag, description), (run, options));
    }

    private IEnumerable<Option> ActionOptions => actions.Values.SelectMany(static action => action.Options).Distinct();

    public static Command Build(CommandContext context)
    {
        var self = new QueuesCommand(context);
        var command = new ActionCommand(
            "queues", "Operate queues, exchanges, bindings, policies and AMQP connections.",
            flag => self.actions[flag].Options);
        foreach (var option in (Option[])[.. self.actions.Keys, self.vhost, .. self.ActionOptions, self.url])
        {
            command.Add(option);
        }

        command.Add(self.access);
        command.Add(self.json);
        command.SetAction(self.RunAsync);
        return command;
    }

    private static async Task ListAsync(QueuesCall call)
    {
        var queues = await call.GetAsync<JsonArray>(call.Scoped("queues"));
        call.Print.Queues(queues);
        foreach (var queue in QueuePrinter.Items(queues).Where(static queue => queue["problem"] is not null))
        {
            call.Context.Warn($"queue {QueuePrinter.Cell(queue["name"])}: {QueuePrinter.Cell(queue["problem"])}.");
        }

        foreach (var queue in QueuePrinter.Items(queues).Where(static queue => (bool?)queue["paused"] == true))
        {
            call.Context.Warn($"queue {QueuePrinter.Cell(queue["name"])} is paused.");
        }
    }

    private static void ReportCreation(QueuesCall call, ManagementResponse response, string kind, string name) => call.Print.Lines(
        new { Name = name, Created = response.Status == HttpStatusCode.Created },
        response.Status == HttpStatusCode.Created ? $"Created {kind} {name}." : $"The {kind} {name} already exists.");

    private static async Task ExportAsync(QueuesCall call)
    {
        var definitions = await call.GetAsync<JsonObject>(call.Scoped("definitions"));
        call.Context.Json(definitions);
        if ((long?)definitions["omitted_entities"] is > 0 and var entities)
        {
            call.Context.Warn(
                $"RabbitMQ's format cannot describe Azure's entities, so the export leaves out {entities}. A backup has them.");
        }

        if ((long?)definitions["omitted_users"] is > 0 and var users)
        {
            call.Context.Warn($"password hashes cannot be exported, so the export leaves out {users} user(s). A backup has them.");
        }

        if ((long?)definitions["omitted"] is > 0 and var omitted)
        {
            throw new CommandException($"the export is incomplete: you are not authorized to describe {omitted} definition(s).");
        }
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(parsed, [.. actions.Keys]);
        var (run, allowed) = actions[action];
        if (ActionOptions.Except(allowed).FirstOrDefault(option => parsed.GetResult(option) is { Implicit: false }) is { } extra)
        {
            throw CommandException.Usage($"{extra.Name} cannot be used with {action.Name}.");
        }

        if (parsed.GetValue(count) < 1)
        {
            throw CommandException.Usage($"{count.Name} must be at least 1.");
        }

        using var client = await OpenAsync(parsed.GetValue(url), access.Settings(parsed).Admin(), cancellation);
        await run(new(context, client, parsed, new(context, parsed.GetValue(json)), parsed.GetValue(vhost), cancellation));
        return ExitCode.Ok;
    }

    private async Task DescribeAsync(QueuesCall call)
    {
        var found = await call.GetAsync<JsonObject>(QueuePath(call));
        found["bindings"] = await call.GetAsync<JsonArray>($"{QueuePath(call)}/bindings");
        call.Print.Describe(found);
    }

    private async Task CreateAsync(QueuesCall call)
    {
        var table = ReadArguments(call);
        if (call.Parsed.GetValue(type) is { } chosen)
        {
            table["x-queue-type"] = chosen;
        }

        var body = new JsonObject { ["durable"] = !call.Parsed.GetValue(transient), ["arguments"] = table };
        ReportCreation(call, await call.SendAsync(HttpMethod.Put, QueuePath(call), body), "queue", call.Required(queue));
    }

    private async Task DeleteAsync(QueuesCall call)
    {
        var found = await call.GetAsync<JsonObject>(QueuePath(call));
        await ConfirmAsync(call, found["service_bus"]?["subscriptions"] is { } subscriptions
            ? $"Delete topic {call.Required(queue)} with its {subscriptions} subscription(s) and their messages?"
            : $"Delete queue {call.Required(queue)} with its "
                + $"{found["service_bus"]?["counts"]?["total"] ?? found["messages"] ?? "unavailable"} message(s)?");
        await call.SendAsync(HttpMethod.Delete, $"{QueuePath(call)}?if-empty={Flag(call, ifEmpty)}&if-unused={Flag(call, ifUnused)}");
        call.Report(call.Required(queue), $"Deleted queue {call.Required(queue)}.");
    }

    private async Task PurgeAsync(QueuesCall call)
    {
        var part = call.Parsed.GetValue(subqueue);
        var noun = part?.Replace('-', ' ') ?? "ready messages";
        await context.ConfirmDeletionAsync($"Delete all {noun} of queue {call.Required(queue)}?", call.Parsed.GetValue(yes), async () =>
        {
            var found = await call.GetAsync<JsonObject>(QueuePath(call));
            var total = part is null ? found["messages_ready"] : found["service_bus"]?["counts"]?[part.Replace('-', '_')];
            return total is null ? [] : [$"The number of {noun} is {total}."];
        }, call.Cancellation);
        var response = await call.SendAsync(HttpMethod.Delete, $"{QueuePath(call)}/contents{(part is null ? "" : $"?subqueue={part}")}");
        var purged = long.TryParse(response.Headers.GetValueOrDefault("X-Message-Count"), out var number) ? number : (long?)null;
        call.Print.Lines(new { Name = call.Required(queue), Purged = purged },
            $"Purged {purged} message(s) from queue {call.Required(queue)}.");
    }

    /// <summary>A durable queue is paused as the share group with its topic's name.</summary>
    private async Task SteerAsync(QueuesCall call, bool isPause)
    {
        var name = call.Required(queue);
        var found = await call.GetAsync<JsonObject>(QueuePath(call));
        var topic = (string?)found["topic"] ?? throw new CommandException($"queue {name} is not durable, so it cannot be paused.");
        if (found["service_bus"]?["subscriptions"] is not null)
        {
            throw new CommandException($"{name} is a topic, which has no receivers. Pause its subscriptions.");
        }

        await using var admin = new Client.KafkaAdmin(access.Settings(call.Parsed).Admin());
        await (isPause
            ? admin.Steering.PauseAsync(topic, cancellation: call.Cancellation)
            : admin.Steering.ResumeAsync(topic, cancellation: call.Cancellation));
        call.Print.Lines(new { Name = name, Paused = isPause }, $"{(isPause ? "Paused" : "Resumed")} queue {name}.");
    }

    /// <summary>A durable queue is protected through its topic.</summary>
    private async Task ProtectAsync(QueuesCall call, bool isProtected)
    {
        var name = call.Required(queue);
        var topic = (string?)(await call.GetAsync<JsonObject>(QueuePath(call)))["topic"]
            ?? throw new CommandException($"queue {name} is not durable, so it cannot be protected.");
        await using var admin = new Client.KafkaAdmin(access.Settings(call.Parsed).Admin());
        await admin.Deletions.SetProtectionAsync(topic, isProtected, call.Cancellation);
        call.Print.Lines(
            new { Name = name, DeletionProtection = isProtected },
            isProtected ? $"Protected queue {name} against deletion." : $"Queue {name} can be deleted again.");
    }

    private async Task PeekAsync(QueuesCall call)
    {
        var wanted = call.Parsed.GetValue(count) ?? 10;
        var messages = await call.GetAsync<JsonArray>($"{QueuePath(call)}/peek?count={wanted}&subqueue={call.Parsed.GetValue(subqueue)}");
        call.Print.Messages(messages);
        if (messages.Count < wanted && (long?)messages.LastOrDefault()?["message_count"] is > 0 and var rest)
        {
            context.Warn($"the response has reached its size limit, so {rest} more message(s) are not shown.");
        }
    }

    private async Task ReplayAsync(QueuesCall call)
    {
        var destination = call.Parsed.GetValue(toQueue);
        await ConfirmAsync(call, $"Move the dead letters of {call.Required(queue)} to {destination ?? "the queues that they came from"}?");
        var body = new JsonObject { ["count"] = call.Parsed.GetValue(count), ["destination"] = destination };
        var report = await call.FollowAsync($"{QueuePath(call)}/replay?progress=true", body, "messages");
        call.Print.Replay(report);
        if (report["failure"] is not null || (long?)report["skipped"] > 0)
        {
            throw new CommandException(report["failure"] is { } failure
                ? $"the replay stopped: {QueuePrinter.Cell(failure)}."
                : $"{report["skipped"]} message(s) were not replayed.");
        }
    }

    private async Task ImportAsync(QueuesCall call)
    {
        var path = call.Required(file);
        if (path.EndsWith(".bicep", StringComparison.OrdinalIgnoreCase))
        {
            throw CommandException.Usage(
                $"{path}: Bicep files and ARM templates are not supported. Declare the entities with actorbroker apply.");
        }

        var definitions =
            JsonInput.Parse(TextInput.ReadText(path, TextInput.MaxDataBytes), path) is { ValueKind: JsonValueKind.Object } root
            ? JsonObject.Create(root)!
            : throw CommandException.Usage(
                $"{path}: expected a JSON object, as in RabbitMQ's definitions file or an emulator's Config.json.");
        if (root.EnumerateObject()
            .Any(static field => field.Name.ToLowerInvariant() is "userconfig" or "topics" or "domains" or "resources"))
        {
            await ImportEntitiesAsync(call, definitions);
            return;
        }

        var query = $"progress=true&dry_run={Flag(call, dryRun)}{(call.Parsed.GetValue(allowKafka) ? "&allow_kafka=true" : "")}";
        var report = await call.FollowAsync($"{call.Scoped("definitions")}?{query}", definitions, "changes");
        call.Print.Import(report);
        if (report["failure"] is { } failure)
        {
            throw new CommandException($"the import stopped, and continues if you repeat it: {QueuePrinter.Cell(failure)}.");
        }
    }

    private async Task ImportEntitiesAsync(QueuesCall call, JsonObject config)
    {
        var report = call.VirtualHost == "/"
            ? await call.FollowAsync($"azure-config?progress=true&dry_run={Flag(call, dryRun)}", config, "entities")
            : throw CommandException.Usage($"Service Bus entities are always in the virtual host /. Remove {vhost.Name}.");
        call.Print.Entities(report);
        if ((long?)report["rejected"] is > 0 and var rejected)
        {
            throw new CommandException($"{rejected} item(s) were rejected. Correct them, and import the file again.");
        }
    }

    private static string Flag(QueuesCall call, Option<bool> option) => call.Parsed.GetValue(option) ? "true" : "false";

    private string QueuePath(QueuesCall call) => PathOf("queues", call.VirtualHost, call.Required(queue));

    private Task ConfirmAsync(QueuesCall call, string question) =>
        context.ConfirmAsync(question, call.Parsed.GetValue(yes), call.Cancellation);

    private JsonObject ReadArguments(QueuesCall call)
    {
        JsonObject table = [];
        foreach (var (key, text) in call.Parsed.GetRequiredValue(arguments).Select(one => CommonOptions.Assignment(one, arguments.Name)))
        {
            try
            {
                // These name an exchange or a routing key, which can look like a number.
                var isName = key.EndsWith("-exchange", StringComparison.Ordinal) || key.EndsWith("-routing-key", StringComparison.Ordinal);
                table[key] = isName && text is not ['"', ..] ? text : JsonNode.Parse(text);
            }
            catch (JsonException)
            {
                table[key] = text;
            }
        }

        return table;
    }
}
