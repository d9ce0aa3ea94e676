using System.Globalization;
using ActorBroker.Hocon;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Options;
using ActorBroker.Model.Security;

namespace ActorBroker.Configuration;

/// <summary>Makes <see cref="BrokerOptions"/> of the settings.</summary>
internal static class OptionsBinder
{
    /// <param name="settings">What <paramref name="read"/> reads, for the section of the actor runtime.</param>
    public static BrokerOptions Bind(SettingsReader read, HoconObject settings, List<string> problems)
    {
        var options = new BrokerOptions
        {
            Node = Node(read),
            Cluster = ClusterBinder.Bind(read),
            LogLevel = LogLevel(read),
            LogFormat = LogFormat(read),
            CrashDumpDirectory = read.OptionalText("crash-dump-directory") is { Length: > 0 } dumps ? Path.GetFullPath(dumps) : null,
            Listeners = ListenerParser.Read(read),
            Network = Network(read),
            Limits = Limits(read),
            Quotas = new QuotaOptions
            {
                WindowNum = read.Int("quotas.window-num"),
                WindowSizeMs = read.Int("quotas.window-size"),
                ControllerWindowNum = read.Int("quotas.controller-window-num"),
                ControllerWindowSizeMs = read.Int("quotas.controller-window-size"),
                MaxCounted = read.Int("quotas.max-counted"),
            },
            Authorizer = AuthorizerBinder.Bind(read),
            Audit = AuthorizerBinder.BindAudit(read),
            Metrics = MonitoringBinder.BindMetrics(read),
            Otlp = MonitoringBinder.BindOtlp(read),
            Console = ConsoleBinder.Bind(read),
            Rest = RestBinder.Bind(read),
            Registry = RegistryBinder.Bind(read),
            Connect = ConnectBinder.Bind(read),
            Sql = SqlOptionsBinder.Bind(read),
            Balancing = BalancingBinder.Bind(read),
            Mirroring = MirroringBinder.Bind(read),
            Tiering = TieringBinder.Bind(read),
            Http = HttpBinder.Bind(read),
            ClientMetrics = ClientMetricsBinder.Bind(read),
            Topics = Topics(read),
            Groups = Groups(read),
            Replicas = new ReplicaOptions
            {
                RestartPauseMs = read.Int("replicas.restart-pause"),
                RestartMaxPauseMs = read.Int("replicas.restart-max-pause"),
                RestartLimit = read.Int("replicas.restart-limit"),
                RestartWindowMs = read.Int("replicas.restart-window"),
                RetryIntervalMs = read.Int("replicas.retry-interval"),
                RepairTimeoutMs = read.Int("replicas.repair-timeout"),
                RepairPauseMs = read.Int("replicas.repair-pause"),
            },
            Producers = new ProducerIdOptions
            {
                IdExpirationMs = read.Int("producers.id-expiration"),
                IdExpirationCheckIntervalMs = read.Int("producers.id-expiration-check-interval"),
                VerifyTransactions = read.Bool("producers.verify-transactions"),
                AddPartitionsRetryPauseMs = read.Int("producers.add-partitions-retry-pause"),
                AddPartitionsRetryMaxMs = read.Int("producers.add-partitions-retry-max"),
            },
            Transactions = Transactions(read),
            ShareGroups = ShareGroups(read),
            Storage = Storage(read),
            FirstUsers = SaslBinder.Users(read, "first-users"),
            DelegationTokens = new DelegationTokenOptions
            {
                SecretKey = read.OptionalText("delegation-tokens.secret-key") is { } key ? new Secret(key) : null,
                MaxLifetimeMs = read.Number("delegation-tokens.max-lifetime"),
                ExpiryTimeMs = read.Number("delegation-tokens.expiry-time"),
                ExpiryCheckIntervalMs = read.Number("delegation-tokens.expiry-check-interval"),
            },
            AkkaHocon = AkkaSection.Print(settings, problems),
        };
        if (problems.Count == 0)
        {
            CheckTogether(options, read);
        }

        return options;
    }

    private static NodeOptions Node(SettingsReader read)
    {
        var clusterId = read.OptionalText("node.cluster-id");
        if (clusterId is not null && !TopicId.TryParse(clusterId, out _))
        {
            read.Add("node.cluster-id", $"expected 22 characters of URL-safe base64 or null, found \"{clusterId}\".");
        }

        return new NodeOptions
        {
            Id = new NodeId(read.Int("node.id")),
            ClusterId = clusterId,
            Roles = ClusterBinder.Roles(read),
            BrokerIsWorker = read.Bool("node.broker-is-worker"),
            Rack = read.OptionalText("node.rack"),
            ShutdownTimeoutMs = read.Int("node.shutdown-timeout"),
        };
    }

    private static LogSeverity LogLevel(SettingsReader read)
    {
        var text = read.OptionalText("log-level");
        LogSeverity? level = text?.ToLowerInvariant() switch
        {
            "trace" => LogSeverity.Trace,
            "debug" => LogSeverity.Debug,
            "info" => LogSeverity.Info,
            "warning" => LogSeverity.Warning,
            "error" => LogSeverity.Error,
            "fatal" => LogSeverity.Fatal,
            "off" => LogSeverity.Off,
            _ => null,
        };
        if (level is { } known)
        {
            return known;
        }

        read.Add("log-level", $"expected trace, debug, info, warning, error, fatal or off, found \"{text}\".");
        return LogSeverity.Info;
    }

    private static LogFormat LogFormat(SettingsReader read)
    {
        var text = read.OptionalText("log-format");
        LogFormat? format = text?.ToLowerInvariant() switch
        {
            "plain" => Model.Options.LogFormat.Plain,
            "json" => Model.Options.LogFormat.Json,
            _ => null,
        };
        if (format is null)
        {
            read.Add("log-format", $"expected plain or json, found \"{text}\".");
        }

        return format ?? default;
    }

    private static NetworkOptions Network(SettingsReader read) => new()
    {
        ListenBacklog = read.Int("network.listen-backlog"),
        SocketSendBufferBytes = read.Int("network.socket-send-buffer-bytes"),
        SocketReceiveBufferBytes = read.Int("network.socket-receive-buffer-bytes"),
        CheckAdvertised = read.Bool("network.check-advertised"),
        CheckAdvertisedTimeoutMs = read.Int("network.check-advertised-timeout"),
    };

    private static LimitOptions Limits(SettingsReader read) => new()
    {
        RequestMaxBytes = read.Int("limits.request-max-bytes"),
        QueuedRequestMaxBytes = read.Number("limits.queued-request-max-bytes"),
        RetainedRequestBytes = read.Number("limits.retained-request-bytes"),
        RequestsInFlightPerConnection = read.Int("limits.requests-in-flight-per-connection"),
        ConnectionsMaxIdleMs = read.Number("limits.connections-max-idle"),
        MaxConnections = read.Int("limits.max-connections"),
        MaxConnectionsPerIp = read.Int("limits.max-connections-per-ip"),
        MaxConnectionsPerIpOverrides = Counts(read, "limits.max-connections-per-ip-overrides", "host"),
        MaxConnectionsPerListener = PerListener(read, "limits.max-connections-per-listener"),
        MaxConnectionCreationRate = read.Int("limits.max-connection-creation-rate"),
        MaxConnectionCreationRatePerListener = PerListener(read, "limits.max-connection-creation-rate-per-listener"),
        FetchMaxBytes = read.Int("limits.fetch-max-bytes"),
        FetchSessionSlots = read.Int("limits.fetch-session-slots"),
        FetchSessionPartitions = read.Int("limits.fetch-session-partitions"),
        DescribePartitionsMax = read.Int("limits.describe-partitions-max"),
        ControllerWaitMaxMs = read.Int("limits.controller-wait-max"),
        TlsHandshakes = read.Int("limits.tls-handshakes"),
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

    private static TopicOptions Topics(SettingsReader read) => new()
    {
        AutoCreate = read.Bool("topics.auto-create"),
        DeleteEnabled = read.Bool("topics.delete-enabled"),
        NumPartitions = read.Int("topics.num-partitions"),
        MaxPartitionsPerRequest = read.Int("topics.max-partitions-per-request"),
        DefaultReplicationFactor = (short)read.Int("topics.default-replication-factor"),
        Defaults = read.TopicDefaults(),
    };

    private static GroupOptions Groups(SettingsReader read) => new()
    {
        MinSessionTimeoutMs = read.Int("groups.min-session-timeout"),
        MaxSessionTimeoutMs = read.Int("groups.max-session-timeout"),
        InitialRebalanceDelayMs = read.Int("groups.initial-rebalance-delay"),
        NewMemberJoinTimeoutMs = read.Int("groups.new-member-join-timeout"),
        MaxSize = read.Int("groups.max-size"),
        OffsetMetadataMaxBytes = read.Int("groups.offset-metadata-max-bytes"),
        OffsetsRetentionMs = read.Number("groups.offsets-retention"),
        OffsetsRetentionCheckIntervalMs = read.Number("groups.offsets-retention-check-interval"),
        OffsetsCommitTimeoutMs = read.Int("groups.offsets-commit-timeout"),
        OffsetsLoadBufferBytes = read.Int("groups.offsets-load-buffer-bytes"),
        OffsetsLoadRetryMaxPauseMs = read.Int("groups.offsets-load-retry-max-pause"),
        OffsetsTopicPartitions = read.Int("groups.offsets-topic.num-partitions"),
        OffsetsTopicReplicationFactor = (short)read.Int("groups.offsets-topic.replication-factor"),
        OffsetsTopicSegmentBytes = read.Int("groups.offsets-topic.segment-bytes"),
        RebalanceProtocols = RebalanceProtocolBinder.Bind(read),
        Consumer = ConsumerGroupBinder.Bind(read),
        Streams = StreamsGroupBinder.Bind(read),
    };

    private static TransactionOptions Transactions(SettingsReader read) => new()
    {
        MaxTimeoutMs = read.Int("transactions.max-timeout"),
        IdExpirationMs = read.Int("transactions.id-expiration"),
        IdExpirationCheckIntervalMs = read.Int("transactions.id-expiration-check-interval"),
        NodeTimeoutMs = read.Int("transactions.node-timeout"),
        StateLoadBufferBytes = read.Int("transactions.state-load-buffer-bytes"),
        StateTopicPartitions = read.Int("transactions.state-topic.num-partitions"),
        StateTopicReplicationFactor = (short)read.Int("transactions.state-topic.replication-factor"),
        StateTopicMinInSyncReplicas = read.Int("transactions.state-topic.min-insync-replicas"),
        StateTopicSegmentBytes = read.Int("transactions.state-topic.segment-bytes"),
    };

    private static ShareOptions ShareGroups(SettingsReader read) => HeartbeatGroupBinder.Bind<ShareOptions>(read, "share-groups") with
    {
        MaxSize = read.Int("share-groups.max-size"),
        MaxSessions = read.Int("share-groups.max-sessions"),
        RecordLockDurationMs = read.Int("share-groups.record-lock-duration"),
        MinRecordLockDurationMs = read.Int("share-groups.min-record-lock-duration"),
        MaxRecordLockDurationMs = read.Int("share-groups.max-record-lock-duration"),
        DeliveryCountLimit = read.Int("share-groups.delivery-count-limit"),
        MinDeliveryCountLimit = read.Int("share-groups.min-delivery-count-limit"),
        MaxDeliveryCountLimit = read.Int("share-groups.max-delivery-count-limit"),
        PartitionMaxRecordLocks = read.Int("share-groups.partition-max-record-locks"),
        MinPartitionMaxRecordLocks = read.Int("share-groups.min-partition-max-record-locks"),
        MaxPartitionMaxRecordLocks = read.Int("share-groups.max-partition-max-record-locks"),
        DeadLetterTopicPrefix = read.OptionalText("share-groups.dead-letters.topic-prefix") ?? "",
        CreatesDeadLetterTopics = read.Bool("share-groups.dead-letters.auto-create-topics"),
        InitializeRetryIntervalMs = read.Int("share-groups.initialize-retry-interval"),
        StateUpdatesPerSnapshot = read.Int("share-groups.state-updates-per-snapshot"),
        StateColdIntervalMs = read.Int("share-groups.state-cold-interval"),
        StatePruneIntervalMs = read.Int("share-groups.state-prune-interval"),
        StateWriteTimeoutMs = read.Int("share-groups.state-write-timeout"),
        StateLoadBufferBytes = read.Int("share-groups.state-load-buffer-bytes"),
        StateTopicPartitions = read.Int("share-groups.state-topic.num-partitions"),
        StateTopicReplicationFactor = (short)read.Int("share-groups.state-topic.replication-factor"),
        StateTopicMinInSyncReplicas = read.Int("share-groups.state-topic.min-insync-replicas"),
        StateTopicSegmentBytes = read.Int("share-groups.state-topic.segment-bytes"),
    };

    private static StorageOptions Storage(SettingsReader read)
    {
        var directories = read.List("storage.data-dirs");
        if (directories.Count == 0 || directories.Any(directory => directory.Length == 0))
        {
            read.Add("storage.data-dirs", "expected at least one directory, and no empty paths.");
        }

        var absolute = directories.Where(directory => directory.Length > 0).Select(Path.GetFullPath).ToArray();
        if (absolute.Distinct().Count() < absolute.Length)
        {
            read.Add("storage.data-dirs", "the same directory is listed twice.");
        }

        var cordoned = read.List("storage.cordoned-dirs");
        if (new StorageOptions { DataDirs = absolute }.CordonProblem(cordoned) is { } problem)
        {
            read.Add("storage.cordoned-dirs", problem);
        }

        return new StorageOptions
        {
            DataDirs = absolute,
            CordonedDirs = cordoned,
            RecoveryThreadsPerDataDir = read.Int("storage.recovery-threads-per-data-dir"),
            RetentionCheckIntervalMs = read.Number("storage.retention-check-interval"),
            RecoveryPointCheckpointIntervalMs = read.Int("storage.recovery-point-checkpoint-interval"),
            StartOffsetCheckpointIntervalMs = read.Int("storage.start-offset-checkpoint-interval"),
            HighWatermarkCheckpointIntervalMs = read.Number("storage.high-watermark-checkpoint-interval"),
            MinFreeBytes = read.Number("storage.min-free-bytes"),
            CommitLogBytes = read.Int("storage.commit-log-bytes"),
            MaxOpenFiles = read.Int("storage.max-open-files"),
            Cleaner = new CleanerOptions
            {
                Enabled = read.Bool("storage.cleaner.enabled"),
                OffsetMapBytes = read.Number("storage.cleaner.offset-map-bytes"),
                MaxBytesPerSecond = read.Number("storage.cleaner.max-bytes-per-second"),
                BackoffMs = read.Int("storage.cleaner.backoff"),
            },
            Scrub = new ScrubOptions
            {
                Enabled = read.Bool("storage.scrub.enabled"),
                BytesPerSecond = read.Number("storage.scrub.bytes-per-second"),
                IntervalMs = read.Int("storage.scrub.interval"),
            },
            Mover = new MoverOptions
            {
                Threads = read.Int("storage.mover.threads"),
                MaxBytesPerSecond = read.Number("storage.mover.max-bytes-per-second"),
            },
        };
    }

    private static void CheckTogether(BrokerOptions options, SettingsReader read)
    {
        ClusterBinder.CheckTogether(options, read);
        if (options.Groups.MinSessionTimeoutMs > options.Groups.MaxSessionTimeoutMs)
        {
            read.Add("groups.min-session-timeout",
                $"must not exceed groups.max-session-timeout ({options.Groups.MaxSessionTimeoutMs} ms).");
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
