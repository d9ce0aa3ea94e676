using System.CommandLine;
using System.CommandLine.Parsing;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Settings;

/// <summary>Whose settings <c>configs</c> is about: a resource with settings of its own, or users, clients and addresses with quotas and passwords.</summary>
/// <param name="Name">Null for all of the type; empty for brokers' common settings.</param>
/// <param name="SubjectTypes">Users, clients or addresses; empty for a resource.</param>
/// <param name="Subjects">Those of them that are named, or are the others without settings of their own.</param>
internal sealed record ConfigEntity(ConfigResourceType Type, string? Name, IReadOnlyList<string> SubjectTypes, IReadOnlyList<QuotaSubject> Subjects);

/// <summary>The options that say it, which are those of kafka-configs.</summary>
internal sealed class ConfigEntityOptions
{
    private const string Defaults = "Select the default settings, which apply to entities without overrides.";

    private readonly Option<string[]> type = CommonOptions.Texts(
        "--entity-type",
        "type",
        "The entity type: topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips. Users and clients can be "
        + "combined.");
    private readonly Option<string[]> name = CommonOptions.Texts(
        "--entity-name", "name", "The entity name. Default: all entities of the type.");
    private readonly Option<bool> isDefault = new("--entity-default") { Description = Defaults, Arity = ArgumentArity.Zero };

    /// <summary>Short names, with the type that each stands for.</summary>
    private readonly ShortName[] named =
    [
        Short("--topic", "topic", "topics"), Short("--broker", "id", "brokers"), Short("--broker-logger", "id", "broker-loggers"), Short("--group", "group", "groups"),
        Short("--client-metrics", "name", "client-metrics"), Short("--user", "user", "users"), Short("--client", "id", "clients"), Short("--ip", "address", "ips"),
    ];

    private readonly ShortDefault[] defaults =
    [
        new(CommonOptions.Flag("--broker-defaults", Defaults), "brokers"), new(CommonOptions.Flag("--user-defaults", Defaults), "users"),
        new(CommonOptions.Flag("--client-defaults", Defaults), "clients"), new(CommonOptions.Flag("--ip-defaults", Defaults), "ips"),
    ];

    public void AddTo(Command command)
    {
        command.Add(type);
        command.Add(name);
        command.Add(isDefault);
        Array.ForEach(named, one => command.Add(one.Option));
        Array.ForEach(defaults, one => command.Add(one.Option));
    }

    public ConfigEntity Read(ParseResult arguments)
    {
        var given = InOrder(arguments);
        given.AddRange(named.Where(one => arguments.GetValue(one.Option) is not null).Select(one => new Given(one.Type, arguments.GetValue(one.Option), false)));
        given.AddRange(defaults.Where(one => arguments.GetValue(one.Option)).Select(static one => new Given(one.Type, null, true)));
        if (given.Count == 0 || given.DistinctBy(static one => one.Type).Count() < given.Count)
        {
            throw CommandException.Usage("one --entity-type is required, or a shorthand such as --topic or --broker.");
        }

        if (given is [var single] && Subject(single.Type, single.Name) is null)
        {
            return new ConfigEntity(TypeOf(single.Type), single.IsDefault ? "" : single.Name, [], []);
        }

        QuotaSubject[] subjects = [.. given.Select(static one => Subject(one.Type, one.Name)).OfType<QuotaSubject>()];
        return subjects.Length == given.Count && (subjects.Length == 1 || !Array.Exists(subjects, static one => one.Type == QuotaSubject.IpType))
            ? new ConfigEntity(
                ConfigResourceType.Unknown, given[0].Name, [.. subjects.Select(static one => one.Type)], [.. given.Where(static one => one.Name is not null || one.IsDefault).Select(static one => Subject(one.Type, one.Name)!.Value)])
            : throw CommandException.Usage("only the entity types users and clients can be combined.");
    }

    /// <summary>A name, or --entity-default, belongs to the type before it.</summary>
    private static List<Given> InOrder(ParseResult arguments)
    {
        var given = new List<Given>();
        var pending = new Queue<Given>();
        var tokens = arguments.Tokens;
        for (var i = 0; i < tokens.Count; i++)
        {
            if (tokens[i].Type != TokenType.Option)
            {
                continue;
            }

            var value = i + 1 < tokens.Count ? tokens[i + 1].Value : "";
            switch (tokens[i].Value)
            {
                case "--entity-type":
                    given.Add(new Given(value, null, false));
                    break;
                case "--entity-name":
                    pending.Enqueue(new Given("", value, false));
                    break;
                case "--entity-default":
                    pending.Enqueue(new Given("", null, true));
                    break;
            }
        }

        if (pending.Count > given.Count)
        {
            throw CommandException.Usage("each --entity-name or --entity-default needs an --entity-type.");
        }

        return [.. given.Select(one => pending.TryDequeue(out var named) ? named with { Type = one.Type } : one)];
    }

    private static QuotaSubject? Subject(string type, string? name) => type switch
    {
        "users" => QuotaSubject.User(name),
        "clients" => QuotaSubject.Client(name),
        "ips" => QuotaSubject.Ip(name),
        _ => null,
    };

    private static ConfigResourceType TypeOf(string text) => text switch
    {
        "topics" => ConfigResourceType.Topic,
        "brokers" => ConfigResourceType.Broker,
        "broker-loggers" => ConfigResourceType.BrokerLogger,
        "groups" => ConfigResourceType.Group,
        "client-metrics" => ConfigResourceType.ClientMetrics,
        _ => throw CommandException.Usage($"--entity-type: expected topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips, found \"{text}\"."),
    };

    private static ShortName Short(string name, string helpName, string type) => new(CommonOptions.Text(name, helpName, $"Short for --entity-type {type} --entity-name."), type);

    private sealed record ShortName(Option<string?> Option, string Type);

    private sealed record ShortDefault(Option<bool> Option, string Type);

    private sealed record Given(string Type, string? Name, bool IsDefault);
}
