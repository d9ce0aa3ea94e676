using System.Collections.ObjectModel;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;

namespace ActorBroker.Connectors.Iceberg.Settings;

[IgnoredSettings(
    "Each task commits directly, without a control topic.", "iceberg.control.*", "iceberg.kafka.*", "iceberg.coordinator.*",
    "iceberg.connect.group-id")]
[IgnoredSettings(
    "It configures Java's libraries.", "iceberg.catalog", "iceberg.hadoop*", "iceberg.catalog.io-impl", "iceberg.catalog.http-client.*",
    "iceberg.catalog.client.factory", "iceberg.catalog.cache*", "iceberg.catalog.rest-metrics-reporting-enabled",
    "iceberg.catalog.s3.multipart.*", "iceberg.catalog.s3.retry.*", "iceberg.catalog.s3.staging-dir", "iceberg.catalog.token-*",
    "iceberg.catalog.adls.read.*", "iceberg.catalog.adls.write.*")]
[FixedSetting("iceberg.catalog.s3.remote-signing-enabled", "false", Advice = "Set access keys, or have the catalog vend them.")]
[RejectedSettings("Set the access keys or a role.", "iceberg.catalog.client.credentials-provider")]
[RejectedSettings("Files would not be encrypted.", "iceberg.catalog.encryption.*", "iceberg.catalog.s3.sse.md5")]
internal sealed class IcebergSinkOptions
{
    public const string GapSetting = "iceberg.skip-deleted-records";
    public const string CdcSetting = "iceberg.tables.cdc-field";
    public const string UpsertSetting = "iceberg.tables.upsert-mode-enabled";
    public const string IdSetting = "iceberg.tables.default-id-columns";
    public const string RewriteSetting = "iceberg.tables.max-rewrite-bytes";
    public const string LocationSetting = "iceberg.tables.default-location";

    [Setting("iceberg.tables", "The tables to write, as namespace.table. Leave it empty for dynamic routing.", Group = "Tables",
        Importance = SettingImportance.High)]
    public IReadOnlyList<string> Tables { get; init; } = [];

    [Setting("iceberg.tables.auto-create-enabled", "Whether a missing table is created from its first record.", Group = "Tables",
        Importance = SettingImportance.High)]
    public bool CreatesTables { get; init; }

    [Setting("iceberg.tables.evolve-schema-enabled", "Whether columns are added, widened and made optional as records require.",
        Group = "Tables", Importance = SettingImportance.High)]
    public bool Evolves { get; init; }

    [Setting("iceberg.tables.debezium-types-enabled", "Whether new columns get Iceberg's types for Debezium's dates, times and decimals.",
        Group = "Tables", Importance = SettingImportance.High)]
    public bool MapsDebeziumTypes { get; init; }

    [Setting("iceberg.tables.default-partition-by", "How new tables are partitioned, such as day(ts),bucket(id,16),region.",
        Group = "Tables")]
    public string PartitionBy { get; init; } = "";

    [Setting("iceberg.tables.route-field", "The field that selects a record's tables. Dots separate nested names.", Group = "Tables")]
    public string RouteField { get; init; } = "";

    [Setting("iceberg.tables.dynamic-enabled", "Whether the route field has the name of the table.", Group = "Tables")]
    public bool IsDynamic { get; init; }

    [Setting("iceberg.table.", "Settings of one table: NAME. and route-regex, partition-by, id-columns, location or commit-branch.",
        Group = "Tables")]
    public IReadOnlyDictionary<string, string> TableSettings { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("iceberg.tables.schema-force-optional", "Whether all new columns are optional.", Group = "Tables")]
    public bool ForcesOptional { get; init; }

    [Setting("iceberg.tables.schema-case-insensitive", "Whether fields match columns in any case.", Group = "Tables")]
    public bool IgnoresCase { get; init; }

    [Setting("iceberg.tables.default-commit-branch", "The branch to which rows are committed.", Group = "Tables",
        Importance = SettingImportance.Low)]
    public string Branch { get; init; } = TableMetadata.MainBranch;

    [Setting("iceberg.tables.auto-create-props.", "Properties of new tables.", Group = "Tables", Importance = SettingImportance.Low)]
    public IReadOnlyDictionary<string, string> CreateProperties { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("iceberg.tables.write-props.", "Properties that override those of a table, such as write.parquet.compression-codec.",
        Group = "Tables", Importance = SettingImportance.Low)]
    public IReadOnlyDictionary<string, string> WriteProperties { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting(LocationSetting, "The location below which new tables get NAMESPACE/TABLE. By default, the catalog chooses.",
        Group = "Tables")]
    public string Location { get; init; } = "";

    [Setting(RewriteSetting, "The size of the largest table that is rewritten to widen a column which Iceberg cannot promote.",
        Group = "Tables", Min = 0, Importance = SettingImportance.Low)]
    public long MaxRewriteBytes { get; init; } = 10L << 30;

    [Setting(CdcSetting, "The field with a change's operation, I, U or D. With it, a table has each key's current row.", Group = "Mirrors")]
    public string CdcField { get; init; } = "";

    [Setting(UpsertSetting, "Whether a record replaces the row with its key, and a tombstone deletes it.", Group = "Mirrors")]
    public bool Upserts { get; init; }

    [Setting(IdSetting, "The key columns. The default is the table's identifier fields, or the fields of the record's key.",
        Group = "Mirrors")]
    public string IdColumns { get; init; } = "";

    [Setting(UnavailableValue.Setting, "Debezium's marker for an unchanged large value. A mirror keeps the row's earlier value.",
        Group = "Mirrors", Importance = SettingImportance.Low)]
    public string Placeholder { get; init; } = UnavailableValue.DefaultText;

    [Setting("iceberg.catalog.type", "rest for a REST catalog, or actorbroker for the cluster's own catalog.", Group = "Catalog",
        Importance = SettingImportance.High)]
    public string CatalogType { get; init; } = "";

    [Setting("iceberg.catalog.uri", "The URL of the REST catalog.", Group = "Catalog", Importance = SettingImportance.High)]
    public string Uri { get; init; } = "";

    [Setting("iceberg.catalog.warehouse", "The REST catalog's warehouse, or the location of the cluster's tables, such as s3://lake.",
        Group = "Catalog", Importance = SettingImportance.High)]
    public string Warehouse { get; init; } = "";

    [Setting("iceberg.catalog.prefix", "The prefix of the catalog's routes, if the catalog does not announce it.", Group = "Catalog",
        Importance = SettingImportance.Low)]
    public string Prefix { get; init; } = "";

    [Setting("iceberg.catalog.catalog-impl", "Java's class of the catalog, instead of the type. Only RESTCatalog is supported.",
        Group = "Catalog", Importance = SettingImportance.Low)]
    public string CatalogClass { get; init; } = "";

    [Setting("iceberg.catalog.header.", "HTTP headers for the catalog, such as X-Iceberg-Access-Delegation.", Group = "Catalog",
        Secret = true, Importance = SettingImportance.Low)]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("iceberg.catalog.rest.client.socket-timeout-ms", "How long to wait for the catalog or the store to respond.",
        Group = "Catalog", Min = 1, Max = 3_600_000, Importance = SettingImportance.Low)]
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromMinutes(1);

    [NestedSettings("iceberg.catalog.ssl.")]
    public TlsSettings Tls { get; init; } = new();

    [Setting("iceberg.catalog.rest.auth.type",
        "How to authenticate to the catalog. oauth2 uses the token or the credential, if one is set.", Group = "Authentication",
        OneOf = ["oauth2", "sigv4", "basic", "none"])]
    public string AuthType { get; init; } = "oauth2";

    [Setting("iceberg.catalog.token", "A bearer token.", Group = "Authentication", Secret = true)]
    public string Token { get; init; } = "";

    [Setting("iceberg.catalog.credential", "OAuth client credentials, as id:secret.", Group = "Authentication", Secret = true)]
    public string Credential { get; init; } = "";

    [Setting("iceberg.catalog.oauth2-server-uri", "The URL of the token endpoint. The default is the catalog's.", Group = "Authentication")]
    public string TokenUri { get; init; } = "";

    [Setting("iceberg.catalog.scope", "The OAuth scope.", Group = "Authentication")]
    public string Scope { get; init; } = "catalog";

    [Setting("iceberg.catalog.audience", "The OAuth audience.", Group = "Authentication", Importance = SettingImportance.Low)]
    public string Audience { get; init; } = "";

    [Setting("iceberg.catalog.resource", "The OAuth resource.", Group = "Authentication", Importance = SettingImportance.Low)]
    public string Resource { get; init; } = "";

    [Setting("iceberg.catalog.rest.auth.basic.username", "The user for basic authentication.", Group = "Authentication",
        Importance = SettingImportance.Low)]
    public string User { get; init; } = "";

    [Setting("iceberg.catalog.rest.auth.basic.password", "The password for basic authentication.", Group = "Authentication", Secret = true,
        Importance = SettingImportance.Low)]
    public string Password { get; init; } = "";

    [Setting("iceberg.catalog.rest.sigv4-enabled", "The older form of rest.auth.type=sigv4.", Group = "Authentication",
        Importance = SettingImportance.Low)]
    public bool SigningEnabled { get; init; }

    [Setting("iceberg.catalog.rest.signing-name", "The service in a SigV4 signature, such as glue or s3tables.", Group = "Authentication",
        Importance = SettingImportance.Low)]
    public string SigningName { get; init; } = "execute-api";

    [Setting("iceberg.catalog.rest.signing-region", "The region in a SigV4 signature. The default is the store's.",
        Group = "Authentication", Importance = SettingImportance.Low)]
    public string SigningRegion { get; init; } = "";

    [Setting("iceberg.catalog.rest.access-key-id", "The access key for SigV4. The default is the store's.", Group = "Authentication",
        Importance = SettingImportance.Low)]
    public string SigningKey { get; init; } = "";

    [Setting("iceberg.catalog.rest.secret-access-key", "The secret key for SigV4.", Group = "Authentication", Secret = true,
        Importance = SettingImportance.Low)]
    public string SigningSecret { get; init; } = "";

    [Setting("iceberg.catalog.rest.session-token", "The session token for SigV4.", Group = "Authentication", Secret = true,
        Importance = SettingImportance.Low)]
    public string SigningToken { get; init; } = "";

    [Setting("iceberg.catalog.s3.endpoint", "The URL of an S3-compatible server. Leave it empty for Amazon S3.", Group = "Storage",
        Importance = SettingImportance.High)]
    public string Endpoint { get; init; } = "";

    [Setting("iceberg.catalog.s3.access-key-id", "The access key, unless the catalog vends one.", Group = "Storage",
        Importance = SettingImportance.High)]
    public string AccessKey { get; init; } = "";

    [Setting("iceberg.catalog.s3.secret-access-key", "The secret key.", Group = "Storage", Secret = true,
        Importance = SettingImportance.High)]
    public string SecretKey { get; init; } = "";

    [Setting("iceberg.catalog.s3.session-token", "The token of temporary keys.", Group = "Storage", Secret = true,
        Importance = SettingImportance.Low)]
    public string SessionToken { get; init; } = "";

    [Setting("iceberg.catalog.client.region", "The bucket's region. The default is the catalog's choice, or us-east-1.", Group = "Storage",
        Importance = SettingImportance.High)]
    public string Region { get; init; } = "";

    [Setting("iceberg.catalog.s3.path-style-access", "Whether the bucket is in the path of the endpoint's URLs. The default is true.",
        Group = "Storage")]
    public bool? PathStyle { get; init; }

    [Setting("iceberg.catalog.s3.sse.type", "The server-side encryption of new files.", Group = "Storage",
        OneOf = ["none", "s3", "kms", "dsse-kms"], Importance = SettingImportance.Low)]
    public string? Encryption { get; init; }

    [Setting("iceberg.catalog.s3.sse.key", "The id of the KMS key.", Group = "Storage", Secret = true, Importance = SettingImportance.Low)]
    public string KmsKey { get; init; } = "";

    [Setting("iceberg.catalog.s3.acl", "The canned ACL of new files.", Group = "Storage", Importance = SettingImportance.Low)]
    public string Acl { get; init; } = "";

    [Setting("iceberg.catalog.s3.write.storage-class", "The storage class of new files.", Group = "Storage",
        Importance = SettingImportance.Low)]
    public string StorageClass { get; init; } = "";

    [Setting("iceberg.catalog.client.assume-role.arn", "A role to assume with the keys.", Group = "Storage",
        Importance = SettingImportance.Low)]
    public string RoleArn { get; init; } = "";

    [Setting("iceberg.catalog.client.assume-role.external-id", "The role's external id.", Group = "Storage", Secret = true,
        Importance = SettingImportance.Low)]
    public string RoleExternalId { get; init; } = "";

    [Setting("iceberg.catalog.client.assume-role.session-name", "The name of the role's session.", Group = "Storage",
        Importance = SettingImportance.Low)]
    public string RoleSessionName { get; init; } = "actorbroker-iceberg";

    [Setting("iceberg.catalog.client.assume-role.region", "The region, if client.region is not set.", Group = "Storage",
        Importance = SettingImportance.Low)]
    public string RoleRegion { get; init; } = "";

    [Setting("iceberg.catalog.s3.checksum-enabled", "Whether uploads have a Content-MD5, which Object Lock requires. The default is true.",
        Group = "Storage", Importance = SettingImportance.Low)]
    public bool? SendsChecksums { get; init; }

    [Setting("iceberg.catalog.adls.auth.shared-key.account.name", "The storage account. The default is the location's.", Group = "Azure")]
    public string AzureAccount { get; init; } = "";

    [Setting("iceberg.catalog.adls.auth.shared-key.account.key", "The account's key.", Group = "Azure", Secret = true)]
    public string AzureKey { get; init; } = "";

    [Setting("iceberg.catalog.adls.sas-token.", "A shared access signature, by the account's host or name.",
        Group = "Azure", Secret = true)]
    public IReadOnlyDictionary<string, string> AzureTokens { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("iceberg.catalog.adls.connection-string.", "The URL of the blob service, by the account's host or name.",
        Group = "Azure", Secret = true)]
    public IReadOnlyDictionary<string, string> AzureEndpoints { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    [Setting("iceberg.control.commit.interval-ms", "How often each task commits. Rows are visible after their commit.", Group = "Delivery",
        Min = 0, Importance = SettingImportance.High)]
    public TimeSpan CommitInterval { get; init; } = TimeSpan.FromMinutes(5);

    [Setting("iceberg.tables.dead-letter-table", "A table for records that do not fit. Without it, errors.tolerance applies.",
        Group = "Delivery")]
    public string DeadLetterTable { get; init; } = "";

    [Setting(GapSetting, "Whether to continue with a warning if a topic has deleted records that were not written.", Group = "Delivery",
        Importance = SettingImportance.Low)]
    public bool SkipsGaps { get; init; }

    [Setting("iceberg.maintenance.enabled", "Whether tasks merge small files and manifests, and expire snapshots.", Group = "Delivery")]
    public bool Maintains { get; init; } = true;

    [Setting("iceberg.maintenance.min-commits", "How many small manifests, or expired snapshots, start maintenance.", Group = "Delivery",
        Min = 2, Max = 100, Importance = SettingImportance.Low)]
    public int MinManifests { get; init; } = 20;

    public bool UsesNodeCatalog => CatalogType.Equals("actorbroker", StringComparison.OrdinalIgnoreCase);

    public bool Mirrors => Upserts || CdcField != "";

    /// <summary>Gets whether tombstones delete rows. Otherwise the change event before a tombstone does that.</summary>
    public bool AppliesTombstones => Upserts && (CdcField == "" || RouteField == "");

    public bool Signs => SigningEnabled || AuthType == "sigv4";

    public string RegionOrDefault => Array.Find([Region, RoleRegion, SigningRegion], static region => region != "") ?? "us-east-1";

    public RowRules Rules => new()
    {
        Evolves = Evolves,
        ForcesOptional = ForcesOptional,
        MapsDebeziumTypes = MapsDebeziumTypes,
        Names = IgnoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal,
    };

    /// <summary>Gets the store's settings that are set, under the names with which a catalog overrides them.</summary>
    public Dictionary<string, string> StorageSettings => new Dictionary<string, string>
    {
        ["s3.endpoint"] = Endpoint,
        ["s3.access-key-id"] = AccessKey,
        ["s3.secret-access-key"] = SecretKey,
        ["s3.session-token"] = SessionToken,
        ["s3.path-style-access"] = $"{PathStyle}",
        ["s3.sse.type"] = Encryption ?? "",
        ["s3.sse.key"] = KmsKey,
        ["s3.acl"] = Acl,
        ["s3.write.storage-class"] = StorageClass,
        ["client.region"] = Region,
        ["s3.checksum-enabled"] = $"{SendsChecksums}",
        ["adls.auth.shared-key.account.name"] = AzureAccount,
        ["adls.auth.shared-key.account.key"] = AzureKey,
    }.Concat(AzureTokens.Select(static entry => KeyValuePair.Create("adls.sas-token." + entry.Key, entry.Value)))
        .Concat(AzureEndpoints.Select(static entry => KeyValuePair.Create("adls.connection-string." + entry.Key, entry.Value)))
        .Where(static entry => entry.Value != "").ToDictionary();

    /// <summary>Returns the location of a new table, or null if the catalog chooses it.</summary>
    public string? LocationOf(TableName table) =>
        ForTable(table, "location") ?? (Location == "" ? null : $"{Location.TrimEnd('/')}/{table.Text.Replace('.', '/')}");

    /// <summary>Returns a setting of one table, or null.</summary>
    public string? ForTable(TableName table, string setting) =>
        TableSettings.GetValueOrDefault($"{table}.{setting}")?.Trim() is { Length: > 0 } value ? value : null;
}
