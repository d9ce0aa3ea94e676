using System.Text.Json.Nodes;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Common;

/// <summary>Reads and writes definitions with RabbitMQ's field names, for the routes and for definitions files.</summary>
internal static class EntityJson
{
    private const int MaxTextLength = 4096;

    public static string NodeName(int node) => Queues.RabbitIdentity.NodeName(node);

    public static JsonArray NodeNames(IEnumerable<int> nodes) => new([.. nodes.Select(static node => JsonValue.Create(NodeName(node)))]);

    public static JsonNode Of(FieldTable table) =>
        table.Count == 0 ? new JsonObject() : JsonNode.Parse(FieldJson.Write<object?>(Distinct(table), FieldJson.WriteValue))!;

    public static IOrderedEnumerable<T> OrderByName<T>(this IEnumerable<T> items, Func<T, EntityName> nameOf) =>
        items.OrderBy(item => nameOf(item).VirtualHost, StringComparer.Ordinal).ThenBy(item => nameOf(item).Name, StringComparer.Ordinal);

    /// <summary>Returns the fields that a definitions file has.</summary>
    public static JsonObject Export(Definition definition) => definition switch
    {
        VirtualHostDefinition host => new()
        {
            ["name"] = host.Name, ["description"] = host.Description, ["tags"] = new JsonArray(),
            ["default_queue_type"] = host.DefaultQueueType ?? "classic",
            ["metadata"] = new JsonObject
            {
                ["description"] = host.Description, ["tags"] = new JsonArray(), ["default_queue_type"] = host.DefaultQueueType ?? "classic",
            },
        },
        QueueDefinition queue => new()
        {
            ["name"] = queue.Name.Name, ["vhost"] = queue.Name.VirtualHost, ["durable"] = queue.IsDurable,
            ["auto_delete"] = queue.IsAutoDelete,
            ["arguments"] = Of(queue.Arguments.With(QueueArguments.Type, queue.Type)),
        },
        ExchangeDefinition exchange => new()
        {
            ["name"] = exchange.Name.Name, ["vhost"] = exchange.Name.VirtualHost, ["type"] = exchange.Type,
            ["durable"] = exchange.IsDurable,
            ["auto_delete"] = exchange.IsAutoDelete, ["internal"] = exchange.IsInternal, ["arguments"] = Of(exchange.Arguments),
        },
        BindingDefinition binding => new()
        {
            ["source"] = binding.Source.Name, ["vhost"] = binding.Source.VirtualHost, ["destination"] = binding.Destination,
            ["destination_type"] = binding.IsToQueue ? "queue" : "exchange", ["routing_key"] = binding.RoutingKey,
            ["arguments"] = Of(binding.Arguments),
        },
        PolicyDefinition policy => new()
        {
            ["vhost"] = policy.Name.VirtualHost, ["name"] = policy.Name.Name, ["pattern"] = policy.Pattern, ["apply-to"] = policy.ApplyTo,
            ["definition"] = Of(policy.Settings), ["priority"] = policy.Priority,
        },
        _ => throw new ArgumentOutOfRangeException(nameof(definition)),
    };

    /// <param name="current">Supplies the fields that are missing.</param>
    public static VirtualHostDefinition ReadVirtualHost(string name, BodyFields body, VirtualHostDefinition? current)
    {
        var metadata = body.Object("metadata");
        var type = Either("default_queue_type") ?? body.Text("defaultqueuetype") ?? current?.DefaultQueueType;
        var description = Either("description") ?? current?.Description ?? "";
        return new(CheckName(name, "a virtual host"), CheckLength(description, "description"))
        {
            DefaultQueueType = type switch
            {
                null or "" or "undefined" or "classic" => null,
                "quorum" => type,
                _ => throw QueueException.Invalid($"default_queue_type must be classic or quorum, not '{type}'"),
            },
        };

        string? Either(string field) => body.Text(field) is { } text and not "undefined" ? text : metadata?.Text(field);
    }

    /// <summary>Returns a queue for validation. Its session decides where it is stored.</summary>
    /// <param name="isDurable">The default, which differs between a request and a file.</param>
    public static QueueDefinition ReadQueue(EntityName name, BodyFields body, bool isDurable)
    {
        if (body.Flag("exclusive") == true)
        {
            throw QueueException.Invalid("an exclusive queue needs an AMQP connection");
        }

        // Some releases of RabbitMQ export the type as "undefined", and rabbitmqctl exports it next to the arguments.
        var arguments = body.Table("arguments");
        arguments = arguments[QueueArguments.Type] is null or "undefined" ? arguments.Without(QueueArguments.Type) : arguments;
        if (arguments[QueueArguments.Type] is null && body.Text("type") is { } type and not ("undefined" or ""))
        {
            arguments = arguments.With(QueueArguments.Type, type.Split('_') is ["rabbit", var plain, "queue"] ? plain : type);
        }

        CheckName(name.Name, "a queue");
        return new(name, Guid.NewGuid(), body.Flag("durable") ?? isDurable, body.Flag("auto_delete") ?? false, arguments);
    }

    public static ExchangeDefinition ReadExchange(EntityName name, BodyFields body, bool isDurable) => new(
        name, body.ShortText("type") ?? Exchanges.Direct, body.Flag("durable") ?? isDurable, body.Flag("auto_delete") ?? false,
        body.Flag("internal") ?? false, body.Table("arguments"));

    public static PolicyDefinition ReadPolicy(EntityName name, BodyFields body) => new(
        name with { Name = CheckName(name.Name, "a policy") },
        CheckLength(body.Text("pattern") ?? throw BodyFields.Missing("pattern"), "pattern"),
        body.Text("apply-to") ?? "all", body.Integer("priority", int.MinValue, int.MaxValue) ?? 0,
        body["definition"] is null ? throw BodyFields.Missing("definition") : body.Table("definition"));

    private static string CheckName(string name, string kind) =>
        name is ""
            ? throw QueueException.Invalid($"the name of {kind} must not be empty")
            : BodyFields.CheckShort(name, $"the name of {kind}");

    public static string CheckLength(string text, string field) =>
        text.Length <= MaxTextLength ? text : throw QueueException.Invalid($"'{field}' is longer than {MaxTextLength} characters");

    /// <summary>An AMQP table can repeat a name, and a JSON object cannot. The first value takes effect.</summary>
    private static object? Distinct(object? value) => value switch
    {
        FieldTable table => new FieldTable(
        [
            .. table.Fields.Select(static field => KeyValuePair.Create(Printable(field.Key), Distinct(field.Value)))
                .DistinctBy(static field => field.Key),
        ]),
        object?[] items => Array.ConvertAll(items, Distinct),
        _ => value,
    };

    /// <summary>Replaces the bytes that are not valid UTF-8.</summary>
    public static string Printable(string text) => RawText.IsValid(text) ? text : System.Text.Encoding.UTF8.GetString(RawText.Encode(text));
}
