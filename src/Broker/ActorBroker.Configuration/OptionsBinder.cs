using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Creates <see cref="BrokerOptions"/>. Generated code reads the plain settings; binders check them and parse the rest.</summary>
internal static class OptionsBinder
{
    public static BrokerOptions Bind(SettingsReader read, List<string> problems)
    {
        var options = DeclaredOptions.Read(read);
        var node = Node(read, options.Node);
        ServiceBinder.Check(read, options.Http);
        ServiceBinder.Check(read, options.Registry);
        ServiceBinder.Check(read, options.Sql);
        ServiceBinder.Check(read, options.Stomp);
        ServiceBinder.Check(read, options.EventGrid);
        AuthorizerBinder.Check(read, options.Audit);
        GroupBinder.Check(read, options);
        ProxyBinder.Check(read, options.Network);
        ServiceBinder.Check(read, options.Queues);
        BackupBinder.Check(read, options.Backup, options.Tiering);
        var tlsUse = options.Stomp.HasTlsListener ? "for STOMP"
            : (options.Amqp.TlsListener ?? options.Azure.AdministrationListener) is not null ? "for AMQP"
            : options.EventGrid.TlsListener is not null ? "for Event Grid"
            : null;
        options = options with
        {
            Node = node,
            Cluster = ClusterBinder.Bind(read, options.Cluster, node.Id),
            Listeners = ListenerParser.Read(read),
            Limits = Limits(read, options.Limits),
            Authorizer = AuthorizerBinder.Bind(read, options.Authorizer),
            Encryption = EncryptionBinder.Bind(read, options.Encryption),
            Metrics = options.Metrics with { Listener = read.OptionalAddress("metrics.listener", "host:port or null") },
            Otlp = MonitoringBinder.Bind(read, options.Otlp),
            Console = ConsoleBinder.Bind(read, options.Console),
            Amqp = options.Amqp with
            {
                Tls = tlsUse is null ? null : TlsBinder.Bind(read, tlsUse, SecurityProtocol.Ssl),
            },
            Azure = AzureKeysBinder.Bind(read, options.Azure),
            Mqtt = MqttBinder.Bind(read, options),
            Connect = ServiceBinder.Bind(read, options.Connect),
            Tiering = TieringBinder.Bind(read, options.Tiering),
            ClientMetrics = MonitoringBinder.Bind(read, options.ClientMetrics),
            Groups = options.Groups with { Consumer = options.Groups.Consumer with { MigrationPolicy = GroupBinder.ReadMigration(read) } },
            Storage = Storage(read, options.Storage),
            ReplicationChoices = read.Given.Aggregate(ReplicationChoices.None, static (all, given) => all | ChoiceOf(given.Name)),
            FirstUsers = SaslBinder.Users(read, "first-users"),
        };
        if (problems.Count == 0)
        {
            CheckTogether(options, read);
            options = ProtocolLoginBinder.Bind(read, options);
        }

        return options;
    }

    private static ReplicationChoices ChoiceOf(string key) => key switch
    {
        "topics.default-replication-factor" => ReplicationChoices.Topics,
        "topics.defaults.min.insync.replicas" or "first-min-insync-replicas" => ReplicationChoices.MinInSync,
        "groups.offsets-topic.replication-factor" => ReplicationChoices.Offsets,
        "transactions.state-topic.replication-factor" => ReplicationChoices.Transactions,
        "transactions.state-topic.min-insync-replicas" => ReplicationChoices.TransactionsMinInSync,
        "share-groups.state-topic.replication-factor" => ReplicationChoices.Shares,
        "share-groups.state-topic.min-insync-replicas" => ReplicationChoices.SharesMinInSync,
        _ => ReplicationChoices.None,
    };

    private static NodeOptions Node(SettingsReader read, NodeOptions options)
    {
        if (options.ClusterId is { } clusterId && !NodeOptions.IsClusterId(clusterId))
        {
            read.Add("node.cluster-id", $"expected up to 100 letters, digits, hyphens, underscores and dots, found \"{clusterId}\".");
        }

        return options with { Id = new NodeId(read.Int("node.id")), Roles = ClusterBinder.Roles(read) };
    }

    private static LimitOptions Limits(SettingsReader read, LimitOptions options) => options with
    {
        MaxConnectionsPerIpOverrides = Counts(read, "limits.max-connections-per-ip-overrides", "host"),
        MaxConnectionsPerListener = PerListener(read, "limits.max-connections-per-listener"),
        MaxConnectionCreationRatePerListener = PerListener(read, "limits.max-connection-creation-rate-per-listener"),
    };

    private static Dictionary<string, int> PerListener(SettingsReader read, string key)
    {
        var limits = Counts(read, key, "listener");
        foreach (var (name, _) in limits.Where(static limit => limit.Value == 0))
        {
            read.Add(key, $"0 blocks all connections to {name}; remove the listener instead.");
        }

        return limits.ToDictionary(static limit => limit.Key.ToUpperInvariant(), static limit => limit.Value);
    }

    /// <param name="what">Is counted.</param>
    private static Dictionary<string, int> Counts(SettingsReader read, string key, string what)
    {
        var limits = new Dictionary<string, int>();
        foreach (var entry in read.List(key))
        {
            var colon = entry.LastIndexOf(':');
            if (colon > 0 && int.TryParse(entry.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var limit))
            {
                limits[entry[..colon].Trim('[', ']')] = limit;
            }
            else
            {
                read.Add(key, $"expected {what}:count, found \"{entry}\".");
            }
        }

        return limits;
    }

    private static StorageOptions Storage(SettingsReader read, StorageOptions options)
    {
        var directories = options.DataDirs;
        if (directories.Count == 0 || directories.Any(directory => directory.Length == 0))
        {
            read.Add("storage.data-dirs", "expected at least one directory, and no empty paths.");
        }

        var absolute = directories.Where(directory => directory.Length > 0).Select(Path.GetFullPath).ToArray();
        if (absolute.Distinct().Count() < absolute.Length)
        {
            read.Add("storage.data-dirs", "the same directory is listed twice.");
        }

        options = options with { DataDirs = absolute };
        if (options.CordonProblem(options.CordonedDirs) is { } problem)
        {
            read.Add("storage.cordoned-dirs", problem);
        }

        return options;
    }

    private static void CheckTogether(BrokerOptions options, SettingsReader read)
    {
        ClusterBinder.CheckTogether(options, read);
        OidcBinder.CheckTogether(options, read);
        if (options.Groups.MinSessionTimeoutMs > options.Groups.MaxSessionTimeoutMs)
        {
            read.Add("groups.min-session-timeout",
                $"must not exceed groups.max-session-timeout ({options.Groups.MaxSessionTimeoutMs} ms).");
        }

        if (options.Limits.MemoryBytes is > 0 and < MemoryDefaults.MinLimitBytes)
        {
            read.Add("limits.memory", "expected 0, or at least 128 MiB.");
        }

        if (options.Limits.QueuedRequestMaxBytes < options.Limits.RequestMaxBytes)
        {
            read.Add("limits.queued-request-max-bytes", $"must be at least limits.request-max-bytes ({options.Limits.RequestMaxBytes} bytes).");
        }

        if (options.Limits.MaxConnectionsPerIp == 0 && options.Limits.MaxConnectionsPerIpOverrides.Count == 0)
        {
            read.Add("limits.max-connections-per-ip",
                "0 blocks all connections; list the allowed hosts in limits.max-connections-per-ip-overrides.");
        }

        if (TopicConfigs.Problem(new Dictionary<string, string>(), options.Topics.Defaults) is { } problem)
        {
            read.Add(SettingKeys.TopicDefaults, problem + ".");
        }
    }
}
