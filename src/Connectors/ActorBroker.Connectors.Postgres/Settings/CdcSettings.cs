using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Postgres.Settings;

/// <summary>The options, checked against each other and with their patterns compiled.</summary>
internal sealed partial class CdcSettings
{
    private readonly Func<string, bool> includesSchema;
    private readonly Func<string, bool> includesTable;

    /// <exception cref="PluginSettingsException">A setting is invalid.</exception>
    public CdcSettings(CdcOptions options, PluginContext context)
    {
        (Options, Context) = (options, context);
        CheckNames(options);
        options.CheckSignalChannels(context);
        Gaps = new(options, context);
        Requests = new(Gaps, streams: options.SnapshotMode != "initial_only");
        includesSchema = NamePatterns.Filter("schema", options.IncludedSchemas, options.ExcludedSchemas);
        includesTable = NamePatterns.Filter("table", options.IncludedTables, options.ExcludedTables);
        IncludesColumn = NamePatterns.ColumnFilter(options.IncludedColumns, options.ExcludedColumns, options.InheritsRules);
        IncludesMessage = NamePatterns.Filter("message.prefix", options.IncludedMessages, options.ExcludedMessages);
        TableOrder = new("table.include.list", options.IncludedTables);
        SnapshotTables = new("snapshot.include.collection.list", options.SnapshotTables);
        DescribedColumns = new("column.propagate.source.type", options.DescribedColumns);
        DescribedTypes = new("datatype.propagate.source.type", options.DescribedTypes);
        Masks = ColumnMask.From(options.Masks, options.Hashes, options.Truncations);
        CustomKeys = [.. (options.KeyColumns ?? "").Split(';').Where(static entry => entry.Trim().Length > 0).Select(ParseKey)];
        ReplicaIdentities = [.. NamePatterns.Split(options.ReplicaIdentities).Select(ParseIdentity)];
        Placeholder = new(options.Placeholder);
        Require(options.OverriddenTables.ToHashSet().SetEquals(options.SelectOverrides.Keys), "snapshot.select.statement.overrides",
            "List exactly the tables that have a query in snapshot.select.statement.overrides.SCHEMA.TABLE.");
    }

    public CdcOptions Options { get; }

    public PluginContext Context { get; }

    public CaptureGaps Gaps { get; }

    public CaptureRequests Requests { get; }

    public ILogger Logger => Context.Logger;

    public ColumnTest IncludesColumn { get; }

    public Func<string, bool> IncludesMessage { get; }

    public NamePatterns TableOrder { get; }

    public NamePatterns SnapshotTables { get; }

    public NamePatterns DescribedColumns { get; }

    public NamePatterns DescribedTypes { get; }

    public ColumnMask[] Masks { get; }

    public (NamePatterns Tables, NamePatterns Columns)[] CustomKeys { get; }

    public (NamePatterns Tables, string Kind, string Index)[] ReplicaIdentities { get; }

    public UnavailableValue Placeholder { get; }

    public bool Streams => Options.SnapshotMode != "initial_only";

    /// <summary>Gets the row data after which a batch or a chunk ends. The decoded objects are several times as large.</summary>
    public long MaxBatchBytes =>
        Math.Min(Math.Min(Context.BufferLimitBytes / 16, 2 << 20), Options.MaxQueueBytes > 0 ? Options.MaxQueueBytes : long.MaxValue);

    public ConnectSchema BinarySchema => Options.Binaries == "bytes" ? ConnectSchema.Bytes : ConnectSchema.String;

    public object EncodeBinary(byte[] bytes) => Options.Binaries switch
    {
        "hex" => Convert.ToHexStringLower(bytes),
        "base64" => Convert.ToBase64String(bytes),
        "base64-url-safe" => Convert.ToBase64String(bytes).Replace('+', '-').Replace('/', '_'),
        _ => bytes,
    };

    /// <summary>The copies of pg_repack are left out, because no rule for columns could match their names.</summary>
    public bool Includes(string schema, string table) =>
        includesSchema(schema) && includesTable($"{schema}.{table}") && !ShadowTables.IsAnonymous($"{schema}.{table}");

    /// <summary>Returns whether a table is streamed. The signal table always is.</summary>
    public bool Captures(string schema, string table) => Includes(schema, table) || Options.SignalTable == $"{schema}.{table}";

    public string Topic(params string[] parts) => InvalidInTopic().Replace(string.Join(Options.TopicDelimiter, parts), "_");

    public string SchemaName(string name) => Options.SchemaNames.AdjustSchema(name);

    public string FieldName(string name) => Options.FieldNames.AdjustField(name);

    private static void CheckNames(CdcOptions options)
    {
        // A Unix socket would authenticate the connector as the worker's OS user.
        Require(Uri.CheckHostName(options.Hostname) != UriHostNameType.Unknown, "database.hostname",
            "Expected one host name or IP address, without a port.");
        Require(options.User.Length > 0, "database.user", "The user must not be empty.");
        Require(options.Database.Length > 0, "database.dbname", "The database must not be empty.");
        Require(options.TopicPrefix.Length > 0, "topic.prefix", "Missing required configuration \"topic.prefix\".");
        Require(!InvalidInTopic().IsMatch(options.TopicPrefix), "topic.prefix", "Use only letters, digits, dots, hyphens and underscores.");
        Require(ValidSlotName().IsMatch(options.SlotName), "slot.name", "Use 1 to 63 lowercase letters, digits and underscores.");
        Require(Encoding.UTF8.GetByteCount(options.PublicationName) is > 0 and < 64, "publication.name", "Use 1 to 63 bytes.");
        Require(string.IsNullOrEmpty(options.SignalTable) || options.SignalTable.Contains('.'), "signal.data.collection",
            "Expected schema.table, such as public.signals.");
    }

    private static (NamePatterns, NamePatterns) ParseKey(string entry)
    {
        const string Setting = "message.key.columns";
        var colon = entry.LastIndexOf(':');
        Require(colon > 0 && colon < entry.Length - 1, Setting, "Expected entries such as public.orders:shop,id, separated by semicolons.");
        return (new(Setting, entry[..colon]), new(Setting, entry[(colon + 1)..]));
    }

    private static (NamePatterns, string, string) ParseIdentity(string entry)
    {
        const string Setting = "replica.identity.autoset.values";
        var match = IdentityEntry().Match(entry);
        Require(match.Success, Setting, "Expected entries such as public.orders:FULL, with DEFAULT, FULL, NOTHING or INDEX name.");
        return (new(Setting, match.Groups["tables"].Value), match.Groups["kind"].Value.ToUpperInvariant(), match.Groups["index"].Value);
    }

    private static void Require(bool condition, string setting, string message)
    {
        if (!condition)
        {
            throw new PluginSettingsException(setting, message);
        }
    }

    [GeneratedRegex("[^a-zA-Z0-9._-]")]
    private static partial Regex InvalidInTopic();

    [GeneratedRegex(@"^[a-z0-9_]{1,63}\z")]
    private static partial Regex ValidSlotName();

    [GeneratedRegex(@"^(?<tables>.+):\s*((?<kind>DEFAULT|FULL|NOTHING)|(?<kind>INDEX)\s+(?<index>.+))$", RegexOptions.IgnoreCase)]
    private static partial Regex IdentityEntry();
}
