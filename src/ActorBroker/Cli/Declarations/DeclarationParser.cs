using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model;
using ActorBroker.Model.Security;
using TopicConfigs = ActorBroker.Model.Configs.TopicConfigs;

namespace ActorBroker.Cli.Declarations;

/// <summary>Reads a declaration file without contacting a cluster. It reports the first error of each entry.</summary>
internal sealed class DeclarationParser(DeclarationSource source, List<DeclarationException> errors)
{
    private static readonly string[] SchemaKeys = ["schema", "file", "format", "references", "metadata", "ruleSet"];
    private static readonly string[] Operations =
        [.. Enum.GetValues<AclOperation>().Where(static operation => operation >= AclOperation.All).Select(static one => $"{one}")];

    private static readonly string[] Levels =
        ["NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"];

    private readonly Dictionary<(string Kind, object Key), int> lines = [];

    public DeclaredCluster? Parse()
    {
        try
        {
            var root = new DeclarationFields(
                YamlInput.Parse(source.Text) is { } document and not { Fields.Count: 0 } ? document
                    : throw new DeclarationException(0, $"the file is empty. Declare {string.Join(", ", DeclaredCluster.Kinds)}."),
                "the file",
                DeclaredCluster.Kinds);
            return new(
                Entries(root, "topics", Topic), Entries(root, "users", User),
                Entries(root, "acls", Acls)?.SelectMany(static acls => acls).ToList(), Entries(root, "schemas", Subject),
                Entries(root, "connectors", Connector),
                Entries(root, "quotas", Quota))
            {
                Routing = RoutingKind.All.Where(kind => root[kind.Key] is not null)
                    .ToDictionary(static kind => kind, kind => UniqueEntries(root, kind.Key, kind.Parse, static one => one.Identity)!),
                Entities = UniqueEntries(root, "serviceBus", DeclaredEntity.Parse, static one => one.QueueName),
                EventGrid = UniqueEntries(root, "eventGrid", DeclaredGridEntity.ParseEntry, static one => one.QueueName),
                MqttRules = Entries(root, "mqttRules", MqttRulePlanner.Parse),
                Statements = UniqueEntries(root, "sql", DeclaredStatement.Parse, static one => one.Identity ?? new object()),
            };
        }
        catch (DeclarationException error)
        {
            errors.Add(error);
            return null;
        }
    }

    private static string TopicSetting(string name, string value, int line) => name == DeletionProtection.Setting
        ? ParseProtection(name, value, line)
        : TopicConfigs.Find(name) is not { } definition ? throw new DeclarationException(
            line, $"unknown topic setting {name}. {DeclarationFields.Suggest(name, [.. TopicConfigs.All.Select(static one => one.Name)])}")
        : DeclarationFields.WithoutUnit(name, value, line) is var plain && definition.Problem(plain) is { } problem
            ? throw new DeclarationException(line, problem)
            : plain;

    private static string ParseProtection(string name, string value, int line) => bool.TryParse(value, out var isProtected)
        ? isProtected ? "true" : "false"
        : throw new DeclarationException(line, $"{name} must be true or false, not \"{value}\".");

    private static SchemaReference Reference(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a reference", "name", "subject", "version");
        return new(entry.Name("name"), SubjectName(entry), entry.Number("version", 1, int.MaxValue) ?? -1);
    }

    private static string SubjectName(DeclarationFields entry) =>
        entry.Name("subject") is var name && name is not ("." or "..") && SchemaDto.ContextOf(name) != name && name != ":.:"
            ? name
            : throw entry.Error("this is not a valid subject.", "subject");

    private static JsonObject? JsonText(DeclarationFields entry, string key)
    {
        try
        {
            return entry.Text(key) is not { } text ? null
                : JsonNode.Parse(text, null, new() { AllowDuplicateProperties = false }) as JsonObject ?? throw new JsonException();
        }
        catch (JsonException)
        {
            throw entry.Error($"{key} must be the text of a JSON object.", key);
        }
    }

    /// <summary>The broker rewrites or ignores other spellings, such as octets with leading zeros.</summary>
    private static bool IsHost(string host) => host == "*"
        || (host.Split('/')[0] is var text && IPAddress.TryParse(text, out var address) && (text.Contains(':') || $"{address}" == text)
            && (text == host || IPNetwork.TryParse(host, out _)));

    private List<T>? Entries<T>(DeclarationFields root, string key, Func<YamlValue, T> read)
    {
        if (root.Items(key) is not { } items)
        {
            return null;
        }

        List<T> entries = [];
        foreach (var item in items)
        {
            try
            {
                entries.Add(read(item));
            }
            catch (DeclarationException error)
            {
                errors.Add(error);
            }
        }

        return entries;
    }

    private List<T>? UniqueEntries<T>(DeclarationFields root, string key, Func<YamlValue, T> read, Func<T, object> identify) =>
        Entries(root, key, value =>
        {
            var entry = read(value);
            var identity = (key, identify(entry));
            return lines.TryAdd(identity, value.Line)
                ? entry
                : throw new DeclarationException(value.Line, $"this entry of {key} is already declared on line {lines[identity]}.");
        });

    private void RequireUnique(DeclarationFields entry, string kind, object key, string title)
    {
        if (!lines.TryAdd((kind, key), entry.Line))
        {
            throw entry.Error($"{title} is already declared on line {lines[(kind, key)]}.");
        }
    }

    private DeclaredTopic Topic(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a topic", "name", "partitions", "replicationFactor", "config", "creator");
        var name = entry.Name("name");
        if (TopicName.Problem(name) is { } problem)
        {
            throw entry.Error(problem, "name");
        }

        RequireUnique(entry, "topic", name, $"topic {name}");
        RequireUnique(entry, "metric", name.Replace('.', '_'), $"a topic that differs from {name} only in . and _");
        var config = entry.Settings("config", TopicSetting);
        if (entry["creator"] is not null)
        {
            config[Model.Configs.LimitEntries.Creator] = entry.Name("creator");
        }

        return new(
            entry.Line, name, entry.Number("partitions", 1, int.MaxValue), entry.Number("replicationFactor", 1, short.MaxValue),
            config);
    }

    private DeclaredQuota Quota(YamlValue value)
    {
        var quota = DeclaredQuota.Parse(value);
        return lines.TryAdd(("quota", quota.Title), quota.Line)
            ? quota
            : throw new DeclarationException(quota.Line, $"this entity already has quotas on line {lines[("quota", quota.Title)]}.");
    }

    private DeclaredUser User(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a user", "name", "password", "initialPassword", "mechanisms", "iterations");
        var (name, isInitial) = (entry.Name("name"), entry["password"] is null);
        RequireUnique(entry, "user", name, $"user {name}");
        if (!isInitial && entry["initialPassword"] is not null)
        {
            throw entry.Error("specify either password or initialPassword.");
        }

        var key = isInitial ? "initialPassword" : "password";
        return new(
            entry.Line, name, entry.Text(key) is { } password ? new(entry[key]!.Line, password) : null, isInitial,
            entry.Words("mechanisms", [.. DeclaredUser.MechanismNames.Keys])?.ConvertAll(static one => DeclaredUser.MechanismNames[one]),
            entry.Number("iterations", ScramCredential.LeastIterations, ScramCredential.MostIterations));
    }

    private List<DeclaredAcl> Acls(YamlValue value)
    {
        var keys = DeclaredAcl.ResourceKeys;
        var entry = new DeclarationFields(value, "an ACL", ["principal", "operations", .. keys.Keys, "pattern", "host", "permission"]);
        var principal = entry.Name("principal") is var given && given.IndexOf(':') > 0 ? given
            : throw entry.Error("principal must have a type, as in User:alice.", "principal");
        var key = keys.Keys.Where(one => entry[one] is not null).ToList() is [var only] ? only
            : throw entry.Error($"an ACL needs exactly one of {string.Join(", ", keys.Keys)}.");
        var resource = new AclResource(
            keys[key],
            key == "cluster" && entry.Word(key, "true") is not null ? AclResource.Cluster.Name : entry.Name(key),
            entry.Word("pattern", "literal", "prefixed") == "prefixed" ? AclPatternType.Prefixed : AclPatternType.Literal);
        var permission = entry.Word("permission", "allow", "deny") == "deny" ? AclPermission.Deny : AclPermission.Allow;
        var host = entry["host"] is { Text: "" } ? "" : entry.Text("host") ?? "*";
        var acls = (entry.Words("operations", Operations) ?? throw entry.Error("operations is required, as in [Read, Describe]."))
            .ConvertAll(name => new DeclaredAcl(entry.Line, new(resource, principal, Enum.Parse<AclOperation>(name), host, permission))
            {
                HasValidHost = IsHost(host),
            });
        acls.ForEach(acl => RequireUnique(entry, "acl", acl.Binding, $"the ACL for {acl.Binding.Operation}"));
        return acls;
    }

    private DeclaredSubject Subject(YamlValue value)
    {
        if (value.Fields?.ContainsKey("context") == true)
        {
            var scope = new DeclarationFields(value, "a context", "context", "compatibility");
            var prefix = scope.Name("context") switch
            {
                "default" or "." => "",
                ['.', ..] and var named when !named.Contains(':') => $":{named}:",
                _ => throw scope.Error("context must be default, or start with a dot, as in .sales."),
            };
            RequireUnique(scope, "subject", prefix, "this context");
            return new(
                scope.Line, prefix, scope.Word("compatibility", Levels) ?? throw scope.Error("compatibility is required."), [], false);
        }

        var entry = new DeclarationFields(value, "a schema", ["subject", "compatibility", "versions", .. SchemaKeys]);
        var name = SchemaDto.Qualify(new("", SubjectName(entry), 1), null);
        var (history, level) = (entry.Items("versions"), entry.Word("compatibility", Levels));
        var hasSchema = SchemaKeys.Any(key => entry[key] is not null);
        RequireUnique(entry, "subject", name, $"subject {name}");
        if (history is not null && hasSchema)
        {
            throw entry.Error("specify either versions or one schema.");
        }

        var versions = history?.ConvertAll(item => Schema(new(item, "a version", ["version", .. SchemaKeys]), name))
            ?? (hasSchema ? [Schema(entry, name)] : []);
        return versions is [] && level is null
            ? throw entry.Error("a subject needs schema, file, versions or compatibility.")
            : new(entry.Line, name, level, versions, history is not null);
    }

    private DeclaredSchema Schema(DeclarationFields entry, string subject)
    {
        var type = SchemaFile.TypeOf(entry.Word("format", "avro", "protobuf", "jsonschema"));
        var definition = (entry.Text("schema"), entry.Text("file")) switch
        {
            ({ } text, null) => new SchemaDefinition(type ?? SchemaType.Avro, text),
            (null, { } path) => ReadSchemaFile(entry, path, type),
            _ => throw entry.Error("specify either schema or file."),
        };
        var label = entry.Number("version", 1, int.MaxValue);
        if (label is not null)
        {
            RequireUnique(entry, "version", (subject, label), $"version {label} of {subject}");
        }

        return new(entry.Line, label, SchemaDto.From(definition) with
        {
            References = entry.Items("references")?.ConvertAll(Reference) ?? [],
            Metadata = JsonText(entry, "metadata"),
            RuleSet = JsonText(entry, "ruleSet"),
        });
    }

    private SchemaDefinition ReadSchemaFile(DeclarationFields entry, string path, SchemaType? type)
    {
        try
        {
            return SchemaFile.Read(Path.Combine(source.Directory, path), type, "format:");
        }
        catch (Exception error) when (error is CommandException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw entry.Error(error.Message, "file");
        }
    }

    private DeclaredConnector Connector(YamlValue value)
    {
        var entry = new DeclarationFields(value, "a connector", "name", "config", "secrets", "initialSecrets", "state");
        var (name, config) = (entry.Name("name"), entry.Settings("config", static (_, text, _) => text));
        var (secrets, initial) = (entry.Settings("secrets", Secret), entry.Settings("initialSecrets", Secret));
        RequireUnique(entry, "connector", name, $"connector {name}");
        var repeated = config.Keys.Concat(secrets.Keys).Concat(initial.Keys).CountBy(static key => key).Where(static one => one.Value > 1);
        var problem = name is "." or ".." || name != name.Trim() ? "this is not a valid connector name."
            : repeated.FirstOrDefault().Key is { } twice ? $"{twice} must be in only one of config, secrets and initialSecrets."
            : string.IsNullOrWhiteSpace(config.GetValueOrDefault("connector.class")) ? "config must contain connector.class."
            : !config.TryAdd("name", name) && config["name"] != name ? "the name in config differs from the connector's name."
            : null;
        return problem is null
            ? new(entry.Line, name, config, secrets, initial, entry.Word("state", "running", "paused", "stopped"))
            : throw entry.Error(problem);

        static DeclaredSecret Secret(string name, string text, int line) => new(line, text);
    }
}
