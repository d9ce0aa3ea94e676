using System.Text.Json.Nodes;
using ActorBroker.Cli.Backups;
using ActorBroker.Cli.Registry;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Declarations;

/// <summary>Reads a cluster's objects as entries of a declaration file. Each secret becomes a variable.</summary>
internal sealed class ClusterExport(CommandContext context, DeclarationTarget target, CancellationToken cancellation)
{
    private const string Mask = DeclaredSecret.Mask;

    private readonly HashSet<string> variables = [];
    private ManagedTopics? managed;
    private Task<QueueSnapshot>? snapshot;

    public async Task<List<JsonObject>> ReadAsync(string kind) => kind switch
    {
        "topics" => await ReadTopicsAsync(),
        "users" => await ReadUsersAsync(),
        "acls" => Acls(await target.ListAclsAsync() ?? []),
        "quotas" => (await QuotaPlanner.ListAsync(target.Admin, cancellation)).ConvertAll(Quota),
        "schemas" => await target.MayHaveStateAsync("registry") ? await ReadSchemasAsync() : [],
        "connectors" => await target.MayHaveStateAsync("connect") ? await ReadConnectorsAsync() : [],
        "mqttRules" => (await new MqttRulePlanner(target.Admin, cancellation).ListAsync())
            .ConvertAll(static rule => Entry(("filter", rule.Filter), ("topic", rule.Topic))),
        "sql" => await target.MayHaveStateAsync("sql") ? await ReadStatementsAsync() : [],
        _ => await target.MayHaveStateAsync("queues") ? await ReadQueuesAsync(kind) : [],
    };

    /// <summary>Creates a map without the fields that are null or empty.</summary>
    private static JsonObject Entry(params (string Key, JsonNode? Value)[] fields) => new(fields
        .Where(static field => field.Value is not (null or JsonObject { Count: 0 } or JsonArray { Count: 0 }))
        .Select(static field => KeyValuePair.Create(field.Key, field.Value)));

    private static JsonObject Map(IEnumerable<KeyValuePair<string, string>> settings) =>
        Entry([.. settings.OrderBy(static one => one.Key, StringComparer.Ordinal).Select(static one => (one.Key, (JsonNode?)one.Value))]);

    private static JsonArray Words(IEnumerable<string> words) => new([.. words.Select(static word => (JsonNode?)word)]);

    private static List<JsonObject> Acls(IEnumerable<AclBinding> acls) =>
    [
        .. acls.GroupBy(static acl => acl with { Operation = AclOperation.All }, static acl => acl.Operation)
            .OrderBy(static same => same.Key.Principal, StringComparer.Ordinal).ThenBy(static same => $"{same.Key}", StringComparer.Ordinal)
            .Select(static same => Entry(
                ("principal", same.Key.Principal),
                (DeclaredAcl.KeyOf(same.Key.Resource.Type),
                    same.Key.Resource.Type == AclResourceType.Cluster ? (JsonNode)true : same.Key.Resource.Name),
                ("pattern", same.Key.Resource.Pattern == AclPatternType.Prefixed ? "prefixed" : null),
                ("operations", Words(same.Order().Select(static operation => $"{operation}"))),
                ("host", same.Key.Host == "*" ? null : same.Key.Host),
                ("permission", same.Key.Permission == AclPermission.Deny ? "deny" : null))),
    ];

    private static JsonObject Quota(DeclaredQuota quota) => Entry(
    [
        .. quota.Names.Select(static one => (one.Key, (JsonNode?)one.Name)),
        ("config", Map(quota.Values.ToDictionary(static one => one.Key, static one => DeclaredQuota.Format(one.Value)))),
    ]);

    private static JsonObject Version(FetchedVersion version) => Entry(
        ("version", version.Version),
        ("format", version.Schema.SchemaType switch { SchemaType.Protobuf => "protobuf", SchemaType.Json => "jsonschema", _ => "avro" }),
        ("references", new JsonArray([.. (version.Schema.References ?? [])
            .Select(static one => Entry(("name", one.Name), ("subject", one.Subject), ("version", one.Version)))])),
        ("metadata", version.Schema.Metadata?.ToJsonString(SchemaDto.Options)),
        ("ruleSet", version.Schema.RuleSet?.ToJsonString(SchemaDto.Options)),
        ("schema", version.Schema.Schema));

    private async Task<List<JsonObject>> ReadQueuesAsync(string kind)
    {
        var found = await (snapshot ??= ReadSnapshotAsync());
        if (kind == "eventGrid")
        {
            return found.EventGrid.ConvertAll(static entity => entity.Values);
        }

        if (kind == "serviceBus")
        {
            context.Warn(found.OmittedKeys == 0 ? null : $"{found.OmittedKeys} shared access key(s) of entities are not exported.");
            return found.Entities.ConvertAll(static entity => entity.Values);
        }

        // Every cluster has the default virtual host.
        return [.. found.Routing.Where(one => one.Kind.Key == kind).Select(static one => one.Export())
            .Where(entry => kind != "vhosts" || entry.Count > 1 || $"{entry["name"]}" != "/")];

        async Task<QueueSnapshot> ReadSnapshotAsync() => await QueueSnapshot.ReadAsync(await target.OpenQueuesAsync(), cancellation);
    }

    private async Task<List<JsonObject>> ReadStatementsAsync()
    {
        var stored = await (await target.OpenSqlAsync()).ReadAsync<StoredStatements>("definitions", null, cancellation);
        context.Warn(stored.Omitted == 0 ? null : $"{stored.Omitted} SQL statement(s) are not exported, because you may not see them.");
        foreach (var one in stored.Definitions
            .Where(static one => one.Statement.Contains("_SCHEMA_ID", StringComparison.OrdinalIgnoreCase)))
        {
            context.Warn($"{one.Kind} {one.Name} names a schema id. In another cluster, check that the schema has the same id.");
        }

        return stored.Definitions.ConvertAll(static one =>
            Entry(("statement", one.Statement), ("properties", Map(one.Properties)), ("state", one.IsPaused ? "paused" : null)));
    }

    private async Task<ManagedTopics> ReadManagedAsync() =>
        managed ??= await ManagedTopics.ReadAsync(target, forPruning: false, context.Warn, cancellation);

    private async Task<List<JsonObject>> ReadTopicsAsync()
    {
        var (owners, entries) = (await ReadManagedAsync(), new List<JsonObject>());
        var hasLimits = await HasTopicLimitsAsync();
        var queues = new QueueTopicFinder(target, cancellation);
        foreach (var topic in (await target.Admin.ListTopicsAsync(cancellation: cancellation)).Where(one => !owners.IsInternal(one.Name)))
        {
            if (owners.OwnerOf(topic.Name) is { } owner)
            {
                context.Warn($"topic {topic.Name} is not exported, because {owner} manages it.");
                continue;
            }

            if (await queues.StoresQueueAsync(topic.Name) == true)
            {
                continue;
            }

            var creator = hasLimits ? await DeclaredTopicPlanner.ReadCreatorAsync(target.Admin, topic.Name, cancellation) : "";
            var config = await DeclaredTopicPlanner.ReadConfigAsync(target.Admin, topic.Name, cancellation);
            entries.Add(Entry(
                ("name", topic.Name), ("partitions", topic.Partitions.Count),
                ("replicationFactor", DeclaredTopicPlanner.ReplicationFactorOf(topic)),
                ("creator", creator is "" ? null : creator),
                ("config", Map(config.Where(static setting => !ManagedTopics.IsManagedSetting(setting.Key))))));
        }

        return entries;
    }

    /// <summary>Applying a creator needs the permission for quotas, so it is exported only where it has an effect.</summary>
    private async Task<bool> HasTopicLimitsAsync()
    {
        try
        {
            return (await QuotaPlanner.ListAsync(target.Admin, cancellation)).Exists(static quota =>
                quota.Values.ContainsKey(Metadata.QuotaKey.MaxPartitions.Name)
                || quota.Values.ContainsKey(Metadata.QuotaKey.MaxStoredBytes.Name));
        }
        catch (KafkaException error) when (!error.IsRetriable)
        {
            return false;
        }
    }

    private async Task<List<JsonObject>> ReadUsersAsync() =>
    [
        .. (await target.Admin.Users.DescribeAsync(null, cancellation)).OrderBy(static user => user.Name, StringComparer.Ordinal)
            .Select(user => Entry(
                ("name", user.Name),
                ("initialPassword", NewVariable($"USER_{user.Name}_PASSWORD")),
                ("mechanisms", Words(user.Credentials.Select(static one => DeclaredUser.NameOf(one.Mechanism)))),
                ("iterations", user.Credentials.Max(static one => one.Iterations) is not ScramCredential.LeastIterations and var most
                    ? (JsonNode)most
                    : null))),
    ];

    private async Task<List<JsonObject>> ReadSchemasAsync()
    {
        var (registry, owners) = (await target.OpenRegistryAsync(), await ReadManagedAsync());
        using var progress = new TransferProgress(context with { Error = context.IsTerminal ? context.Error : TextWriter.Null });
        var contents = await RegistryContents.ReadAsync(registry, "Reading schemas", progress, cancellation);
        var subjects = contents.Versions.Values.Where(version => !version.IsDeleted && !owners.IsManagedSubject(version.Subject))
            .OrderBy(static version => version.Subject, StringComparer.Ordinal).ThenBy(static version => version.Version)
            .GroupBy(static version => version.Subject);
        return
        [
            .. from prefix in contents.Contexts.Where(prefix => !owners.IsManagedSubject(prefix)).Order(StringComparer.Ordinal)
               let level = LevelOf(prefix)
               where level is not null && (prefix, level) is not ("", "BACKWARD")
               select Entry(("context", prefix == "" ? "default" : prefix[1..^1]), ("compatibility", level)),
            .. subjects.Select(versions => Entry(
                ("subject", versions.Key), ("compatibility", LevelOf(versions.Key)),
                ("versions", new JsonArray([.. versions.Select(Version)])))),
        ];

        string? LevelOf(string scope)
        {
            var config = contents.Configs.GetValueOrDefault(RegistryContents.PathOf("config", scope)) ?? [];
            if (config.Select(static field => field.Key).Where(static key => key != "compatibilityLevel").ToList() is [_, ..] others)
            {
                context.Warn($"the registry settings {string.Join(", ", others)} of {(scope == "" ? "the default context" : scope)} "
                    + "are not exported. To copy a whole registry, use actorbroker schemas import.");
            }

            return (string?)config["compatibilityLevel"];
        }
    }

    private async Task<List<JsonObject>> ReadConnectorsAsync()
    {
        List<JsonObject> entries = [];
        foreach (var (name, (config, state)) in await ConnectorPlanner.ListAsync(await target.OpenConnectAsync(), cancellation))
        {
            Dictionary<string, string> secrets = [];

            // A MaskField transform may have the mask as its ordinary replacement text.
            foreach (var (key, value) in config.Where(static one => one.Value.Contains(Mask, StringComparison.Ordinal)
                && !one.Key.EndsWith(".replacement", StringComparison.Ordinal)).OrderBy(static one => one.Key, StringComparer.Ordinal))
            {
                if (value.Contains("${", StringComparison.Ordinal))
                {
                    context.Warn(
                        $"connector {name}: {key} mixes a secret with placeholders. Replace {Mask} before you create it elsewhere.");
                    continue;
                }

                secrets[key] = value.Split(Mask).Aggregate((left, right) => left + NewVariable($"CONNECTOR_{name}_{key}") + right);
            }

            entries.Add(Entry(
                ("name", name), ("state", state == "running" ? null : state),
                ("config", Map(config.Where(one => one.Key != "name" && !secrets.ContainsKey(one.Key)))),
                ("initialSecrets", Map(secrets))));
        }

        return entries;
    }

    private string NewVariable(string purpose)
    {
        var name = string.Concat(purpose.Select(static letter => char.IsAsciiLetterOrDigit(letter) ? char.ToUpperInvariant(letter) : '_'));
        return $"${{env:{Enumerable.Range(1, int.MaxValue).Select(n => n == 1 ? name : $"{name}_{n}").First(variables.Add)}}}";
    }
}
