using ActorBroker.Connect;
using ActorBroker.Connectors.Iceberg.Catalogs;
using ActorBroker.Connectors.Iceberg.DataFiles;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Mirrors;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Sink;

namespace ActorBroker.Connectors.Iceberg;

/// <summary>Checks the Iceberg sink's settings against each other.</summary>
internal static class IcebergSettingChecks
{
    private const string Catalog = "iceberg.catalog.";
    private const string Tables = "iceberg.tables";
    private const string Location = "Expected a location such as s3://lake or abfss://lake@ACCOUNT.dfs.core.windows.net.";
    private const string OnlyAppends = $"The sink appends unless {IcebergSinkOptions.CdcSetting} or upsert-mode-enabled is set.";
    private const string Url = "Expected an http:// or https:// URL without credentials or a query.";

    public static void Run(IcebergSinkOptions options, PluginContext context)
    {
        var isRest = options.CatalogType.Equals("rest", StringComparison.OrdinalIgnoreCase)
            || (options.CatalogType == "" && options.CatalogClass.EndsWith(".RESTCatalog", StringComparison.Ordinal));
        (bool Valid, string Setting, string Message)[] checks =
        [
            (isRest || options.UsesNodeCatalog, Catalog + (options.CatalogClass == "" ? "type" : "catalog-impl"),
                "Set iceberg.catalog.type to rest, or to actorbroker for the cluster's own catalog. Glue and Nessie have REST endpoints."),
            (!isRest || (options.Uri != "" && IsUrl(options.Uri)), Catalog + "uri", Url),
            (!options.UsesNodeCatalog || TableFiles.IsSupported(options.Warehouse), Catalog + "warehouse", Location),
            (!options.UsesNodeCatalog || !options.Warehouse.StartsWith('s') || options.AccessKey != "" || context.AllowsAmbientCredentials,
                Catalog + "s3.access-key-id",
                "Set the access keys. To use the worker's own AWS credentials, the operator must set connect.allow-ambient-credentials."),
            (IsUrl(options.Endpoint), Catalog + "s3.endpoint", Url),
            (!options.TokenUri.Contains("://", StringComparison.Ordinal) || IsUrl(options.TokenUri), Catalog + "oauth2-server-uri", Url),
            ((options.AccessKey == "") == (options.SecretKey == ""), Catalog + "s3.secret-access-key",
                "Set it together with s3.access-key-id."),
            ((options.SigningKey == "") == (options.SigningSecret == ""), Catalog + "rest.secret-access-key",
                "Set it together with rest.access-key-id."),
            (options.Tables.Count > 0 != options.IsDynamic, Tables, $"Either list the tables, or set {Tables}.dynamic-enabled=true."),
            (options.Tables.All(IsTable) && options.Tables.Distinct().Count() == options.Tables.Count, Tables,
                "Expected distinct names of the form namespace.table."),
            (!options.IsDynamic || options.RouteField != "", Tables + ".route-field", "Set the field that names each record's table."),
            (options.IsDynamic || options.RouteField == ""
                || options.Tables.Any(table => options.ForTable(new(table), "route-regex") is not null),
                Tables + ".route-field", "No table has an iceberg.table.NAME.route-regex, so every record would be skipped."),
            (options.DeadLetterTable == "" || (IsTable(options.DeadLetterTable) && !options.Tables.Contains(options.DeadLetterTable)),
                Tables + ".dead-letter-table", "Expected the name of a separate table, as namespace.table."),
            (options.CreateProperties.GetValueOrDefault("format-version", "2") is var version
                && (version == "2" || (version == "1" && isRest && !options.Mirrors)),
                Tables + ".auto-create-props.format-version", "Expected 2, or 1 with a REST catalog and without upserts."),
            (!options.Mirrors || context.ServicesVersion >= 1,
                options.Upserts ? IcebergSinkOptions.UpsertSetting : IcebergSinkOptions.CdcSetting,
                "Nodes of release 0.5.0 cannot upsert. Finish the upgrade, and raise the feature services.version to 1."),
            (options.Location == "" || TableFiles.IsSupported(options.Location), IcebergSinkOptions.LocationSetting, Location),
            .. options.TableSettings.Where(static entry => entry.Key.EndsWith(".location", StringComparison.Ordinal))
                .Select(static entry => (TableFiles.IsSupported(entry.Value), "iceberg.table." + entry.Key, Location)),
            Try(Tables + ".default-partition-by", () => PartitionField.ParseTerms(options.PartitionBy)),
            .. options.TableSettings.Where(static entry => entry.Key.EndsWith(".partition-by", StringComparison.Ordinal))
                .Select(static entry => Try("iceberg.table." + entry.Key, () => PartitionField.ParseTerms(entry.Value))),
            Try($"{Tables}.write-props.{PageCodec.Property}", () =>
                PageCodec.Parse(options.WriteProperties.GetValueOrDefault(PageCodec.Property), null)),
        ];
        var errors = from check in checks where !check.Valid select new PluginSettingError(check.Setting, check.Message);
        if (errors.Any())
        {
            throw new PluginSettingsException([.. errors]);
        }

        _ = AzureLocation.Parse(options.UsesNodeCatalog ? options.Warehouse : "")
            ?.OptionsFrom(options.StorageSettings, context.AllowsAmbientCredentials);
        _ = new TableRouter(options);
        _ = new RowChanges(options);
        if (options is { Mirrors: false, IdColumns: not "" })
        {
            context.WarnAboutSetting(IcebergSinkOptions.IdSetting, $"The setting {IcebergSinkOptions.IdSetting} is ignored. {OnlyAppends}");
        }

        WarnAboutTables(options, context);
        foreach (var name in options.WriteProperties.Keys.Where(static name => !IsWriteProperty(name)))
        {
            var setting = $"{Tables}.write-props.{name}";
            context.WarnAboutSetting(
                setting, $"The setting {setting} is ignored. Only the format, the compression, the file size and metrics apply.");
        }
    }

    private static bool IsWriteProperty(string name) => name.StartsWith("write.metadata.metrics.column.", StringComparison.Ordinal)
        || name is PageCodec.Property or PageCodec.LevelProperty or "write.format.default" or "write.target-file-size-bytes"
            or "write.metadata.metrics.default";

    private static void WarnAboutTables(IcebergSinkOptions options, PluginContext context)
    {
        foreach (var name in options.TableSettings.Keys)
        {
            var (table, setting) = (name[..Math.Max(0, name.LastIndexOf('.'))], name[(name.LastIndexOf('.') + 1)..]);
            var reason = setting switch
            {
                "id-columns" when !options.Mirrors => OnlyAppends,
                "route-regex" when options.IsDynamic || options.RouteField == "" => "It needs listed tables and a route field.",
                "route-regex" or "partition-by" or "commit-branch" or "id-columns" or "location" =>
                    options.IsDynamic || options.Tables.Contains(table) || table == options.DeadLetterTable ? null
                        : "The table is not listed.",
                _ => "A table has route-regex, partition-by, id-columns, location and commit-branch.",
            };
            if (reason is not null)
            {
                context.WarnAboutSetting("iceberg.table." + name, $"The setting iceberg.table.{name} is ignored. {reason}");
            }
        }
    }

    private static bool IsTable(string name) => new TableName(name).IsValid;

    private static bool IsUrl(string text) =>
        text == "" || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" });

    private static (bool, string, string) Try(string setting, Action parse)
    {
        try
        {
            parse();
            return (true, setting, "");
        }
        catch (Exception error) when (error is FormatException or NotSupportedException)
        {
            return (false, setting, error.Message);
        }
    }
}
