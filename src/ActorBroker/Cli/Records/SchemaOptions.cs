using System.CommandLine;
using ActorBroker.Cli.Clients;
using ActorBroker.Cli.Options;
using ActorBroker.Cli.Registry;

namespace ActorBroker.Cli.Records;

/// <summary>The options that make a command convert keys or values through the schema registry.</summary>
internal sealed class SchemaOptions
{
    /// <summary>The connection properties that Confluent's console tools take with <c>--property</c>.</summary>
    public static readonly string[] ConnectionProperties = ["schema.registry.url", "basic.auth.credentials.source", "basic.auth.user.info"];

    private static readonly string[] Parts = ["key", "value"];

    private readonly Option<string?> url = RegistryConnection.UrlOption();

    /// <summary>The options by their property name: <c>--value-schema-id</c> is <c>value.schema.id</c>.</summary>
    private readonly Dictionary<string, Option<string?>> options = [];

    public SchemaOptions(bool isProducer)
    {
        foreach (var part in Parts)
        {
            var description = isProducer
                ? $"Read {part}s as JSON and encode them with a schema, by default the subject's latest. auto accepts any schema type."
                : $"Decode {part}s with their schema and print them as JSON. auto accepts any schema type, and {part}s without one.";
            Add(CommonOptions.Word($"--{part}-format", description, "avro", "protobuf", "jsonschema", "auto"));
            if (isProducer)
            {
                Add(CommonOptions.Text($"--{part}-schema-file", "file", $"Register this schema and encode {part}s with it."));
                Add(CommonOptions.Text($"--{part}-schema-id", "id", $"Encode {part}s with this registered schema."));
                Add(CommonOptions.Text($"--{part}-subject", "subject", $"The subject of the {part} schema. Default: TOPIC-{part}."));
                Add(CommonOptions.Text($"--{part}-message", "name", $"The Protobuf message type of {part}s. Default: the schema's first."));
            }
        }

        void Add(Option<string?> option) => options[option.Name[2..].Replace('-', '.')] = option;
    }

    /// <summary>Returns whether any option or property selects a schema for "key" or "value".</summary>
    public static bool IsSet(ConsoleProperties properties, string part) => Array.Exists(
        ["format", "schema", "schema.file", "schema.id", "subject", "message"], name => properties.Optional($"{part}.{name}") is not null);

    /// <summary>Connects before the first record, so that a wrong URL fails the command immediately.</summary>
    public static async Task<CommandCodecs> ConnectAsync(
        CommandContext context, ClientSettings settings, ConsoleProperties properties, CancellationToken cancellation)
    {
        var given = ConnectionProperties.Where(name => properties.Optional(name) is not null)
            .ToDictionary(static name => name, name => properties.Optional(name)!);
        var codecs = new CommandCodecs(settings.Admin(), token => RegistryConnection.OpenAsync(context, settings, null, given, token));
        await codecs.ConnectAsync(cancellation);
        return codecs;
    }

    public void AddTo(Command command)
    {
        foreach (var option in options.Values.Append(url))
        {
            command.Add(option);
        }
    }

    /// <summary>Copies the options into the properties, and returns whether the command needs the registry.</summary>
    public bool Apply(ParseResult arguments, ConsoleProperties properties)
    {
        properties.WithDefault(ConnectionProperties[0], arguments.GetValue(url));
        foreach (var (name, option) in options)
        {
            properties.WithDefault(name, arguments.GetValue(option));
        }

        var used = Array.FindAll(Parts, part => IsSet(properties, part));
        if (Array.Find(used, part => properties.Optional($"{part}.deserializer") is not null) is { } both)
        {
            throw CommandException.Usage($"--{both}-format and --{both}-deserializer cannot be used together.");
        }

        return used.Length == 0 && Array.Exists(ConnectionProperties, name => properties.Optional(name) is not null)
            ? throw CommandException.Usage("the schema registry is used only with --value-format or --key-format.")
            : used.Length > 0;
    }
}
