using System.Net.Security;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Values;
using ActorBroker.Connectors.MySql.Wire;
using ActorBroker.Network.Outbound;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.MySql.Settings;

/// <summary>The checked options, with their patterns compiled.</summary>
internal sealed partial class MySqlCdcSettings
{
    private readonly Func<string, bool> includesDatabase;
    private readonly Func<string, bool> includesTable;
    private readonly NamePatterns includedSources;
    private readonly NamePatterns excludedSources;
    private readonly (NamePatterns Tables, NamePatterns Columns)[] customKeys;

    /// <param name="connectorName">mysql or mariadb, as the records name it.</param>
    /// <exception cref="PluginSettingsException">A setting is invalid.</exception>
    public MySqlCdcSettings(MySqlCdcOptions options, PluginContext context, string connectorName)
    {
        (Options, Context, ConnectorName) = (options, context, connectorName);
        Check(options);
        options.CheckSignalChannels(context);
        Gaps = new(options, context);
        Requests = new(Gaps, streams: options.SnapshotMode != "initial_only");
        if (options.LockingMode.StartsWith("minimal_percona", StringComparison.Ordinal))
        {
            context.WarnAboutSetting(
                "snapshot.locking.mode", "Percona's backup locks are not used, so writes wait while the definitions are read.");
        }

        includesDatabase = NamePatterns.Filter("database", options.IncludedDatabases, options.ExcludedDatabases);
        includesTable = NamePatterns.Filter("table", options.IncludedTables, options.ExcludedTables);
        includedSources = new("gtid.source.includes", options.IncludedSources);
        excludedSources = new("gtid.source.excludes", options.ExcludedSources);
        customKeys = [.. (options.KeyColumns ?? "").Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(ParseKey)];
        IncludesColumn = NamePatterns.ColumnFilter(options.IncludedColumns, options.ExcludedColumns, options.InheritsRules);
        TableOrder = new("table.include.list", options.IncludedTables);
        SnapshotTables = new("snapshot.include.collection.list", options.SnapshotTables);
        DescribedColumns = new("column.propagate.source.type", options.DescribedColumns);
        DescribedTypes = new("datatype.propagate.source.type", options.DescribedTypes);
        Masks = ColumnMask.From(options.Masks, options.Hashes, options.Truncations);
        Booleans = new(options);
        Modes = new(options.Decimals, options.Times, options.BigInts == "precise", options.Binaries);
        ServerId = options.ServerId ?? Random.Shared.NextInt64(1 << 20, int.MaxValue);
    }

    public MySqlCdcOptions Options { get; }

    public PluginContext Context { get; }

    public CaptureGaps Gaps { get; }

    public CaptureRequests Requests { get; }

    public ILogger Logger => Context.Logger;

    public string ConnectorName { get; }

    public long ServerId { get; }

    public ColumnTest IncludesColumn { get; }

    public NamePatterns TableOrder { get; }

    public NamePatterns SnapshotTables { get; }

    public NamePatterns DescribedColumns { get; }

    public NamePatterns DescribedTypes { get; }

    public ColumnMask[] Masks { get; }

    public BooleanColumns Booleans { get; }

    public MySqlValueModes Modes { get; }

    /// <summary>Gets the row data after which a batch or a chunk ends. The decoded objects are several times as large.</summary>
    public long MaxBatchBytes =>
        Math.Min(Context.BufferLimitBytes / 16, Options.MaxQueueBytes is > 0 and < 4 << 20 ? Options.MaxQueueBytes : 4 << 20);

    /// <summary>Gets the size of the largest transaction that is held in memory until its end is known.</summary>
    public long MaxTransactionBytes => Math.Min(Context.BufferLimitBytes / 4, 16 << 20);

    public static bool IsBuiltIn(string database) =>
        database.ToLowerInvariant() is "mysql" or "sys" or "information_schema" or "performance_schema";

    /// <summary>Returns whether a table is streamed. The signal table always is.</summary>
    public bool Captures(MySqlTableName name) => Includes(name) || Options.SignalTable == name.ToString();

    public bool Includes(MySqlTableName name) =>
        !IsBuiltIn(name.Database) && includesDatabase(name.Database) && includesTable(name.ToString());

    public bool IncludesDatabase(string name) =>
        includesDatabase(name) || Options.SignalTable?.StartsWith(name + ".", StringComparison.Ordinal) == true;

    /// <summary>Returns whether the history has a database's tables. Those that are not captured may be renamed into place.</summary>
    public bool Tracks(string database) => !IsBuiltIn(database) && (!Options.OnlyCapturedDatabases || IncludesDatabase(database));

    public bool IncludesSource(string source) => (includedSources.IsEmpty && excludedSources.IsEmpty)
        || (source.Split(':')[0] is var uuid && (includedSources.IsEmpty || includedSources.Matches(uuid))
            && !excludedSources.Matches(uuid));

    public IEnumerable<string> KeyOf(MySqlTable table) => customKeys.Where(key => key.Tables.Matches(table.Name.ToString()))
        .SelectMany(key => table.Columns.Select(static column => column.Name).Where(key.Columns.Matches).OrderBy(key.Columns.IndexOf))
        .Distinct().ToArray() is [_, ..] custom ? custom : table.Key;

    public string Topic(params string[] parts) => NotInTopicName().Replace(string.Join(Options.TopicDelimiter, parts), "_");

    public string FieldName(string column) =>
        (Options is { SanitizesFields: true, FieldNames: NameAdjustment.None } ? NameAdjustment.Avro : Options.FieldNames)
            .AdjustField(column);

    /// <summary>Reads the key stores again, so that a reconnection uses renewed certificates.</summary>
    public MySqlEndpoint CreateEndpoint() => new(Options.Hostname, Options.Port, Options.User, Options.Password, CreateTls())
    {
        RequiresTls = Options.SslMode is not ("disabled" or "disable" or "preferred"),
        AllowsKeyRetrieval = Options.AllowsKeyRetrieval,
        ConnectTimeout = Options.ConnectTimeout,
        Guard = Context.CreateAddressGuard(AddressGuard.KnownMetadataRanges),
    };

    private static void Check(MySqlCdcOptions options)
    {
        const string HistorySetting = "schema.history.internal.kafka.topic";
        (bool IsValid, string Setting, string Message)[] rules =
        [
            (Uri.CheckHostName(options.Hostname) != UriHostNameType.Unknown, "database.hostname",
                "Expected one host name or IP address, without a port."),
            (options.TopicPrefix != "", "topic.prefix", "Missing required configuration \"topic.prefix\"."),
            (!NotInTopicName().IsMatch(options.TopicPrefix), "topic.prefix", "Use only letters, digits, dots, hyphens and underscores."),
            (options.HistoryTopic != "", HistorySetting, $"Missing required configuration \"{HistorySetting}\"."),
            (!NotInTopicName().IsMatch(options.HistoryTopic), HistorySetting, "Use only letters, digits, dots, hyphens and underscores."),
            (options.HistoryTopic == "" || options.HistoryTopic != options.TopicPrefix || !options.PublishesDdl, HistorySetting,
                "That is the name of the schema change topic. Use another topic."),
            (options.SignalTable is null or "" || options.SignalTable.Contains('.'), "signal.data.collection", "Expected database.table."),
            (options.OverriddenTables.ToHashSet().SetEquals(options.SelectOverrides.Keys), "snapshot.select.statement.overrides",
                "List exactly the tables that have a query in snapshot.select.statement.overrides.DATABASE.TABLE."),
        ];
        if (Array.FindAll(rules, static rule => !rule.IsValid) is [_, ..] broken)
        {
            throw new PluginSettingsException([.. broken.Select(static rule => new PluginSettingError(rule.Setting, rule.Message))]);
        }
    }

    private static (NamePatterns, NamePatterns) ParseKey(string entry) =>
        entry.LastIndexOf(':') is > 0 and var colon && colon < entry.Length - 1
        ? (new("message.key.columns", entry[..colon]), new("message.key.columns", entry[(colon + 1)..]))
        : throw new PluginSettingsException(
            "message.key.columns", "Expected entries such as shop.orders:region,id, separated by semicolons.");

    private SslClientAuthenticationOptions? CreateTls()
    {
        if (Options.SslMode is "disabled" or "disable")
        {
            return null;
        }

        try
        {
            var tls = new TlsSettings
            {
                Prefix = "database.ssl.",
                TrustStore = Options.TrustStore,
                TrustStorePassword = Options.TrustStorePassword,
                KeyStore = Options.KeyStore,
                KeyStorePassword = Options.KeyStorePassword,
                KeyPassword = Options.KeyStorePassword,
                HostVerification = Options.SslMode is "verify_identity" or "verify-full" ? "https" : "",
            }.Load(Context);
            tls.TargetHost = Options.Hostname;
            if (!Options.SslMode.StartsWith("verify", StringComparison.Ordinal))
            {
                tls.RemoteCertificateValidationCallback = static (_, certificate, _, _) => certificate is not null;
            }

            return tls;
        }
        catch (PluginSettingsException error) when (error.Errors is [var store])
        {
            throw new PluginSettingsException(store.Setting.Replace(".location", ""), store.Message);
        }
    }

    [GeneratedRegex("[^a-zA-Z0-9._-]")]
    private static partial Regex NotInTopicName();
}
