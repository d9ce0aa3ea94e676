using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>sql</c>.</summary>
internal static class SqlOptionsBinder
{
    public static SqlOptions Bind(SettingsReader read)
    {
        var listener = ConnectBinder.Text(
            read, "sql.listener", "host:port", static text => text is null || HostPort.TryParse(text) is not null);
        var serviceId = ConnectBinder.Text(
            read, "sql.service-id", "1 to 50 letters, digits, periods, underscores and hyphens",
            static id => id is { Length: > 0 and <= 50 } && id.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'));
        return new SqlOptions
        {
            Listener = listener is null ? null : HostPort.TryParse(listener),
            ServiceId = serviceId ?? "",
            Enabled = read.Bool("sql.enabled"),
            ReplicationFactor = (short)read.Int("sql.replication-factor"),
            ExactlyOnce = read.Bool("sql.exactly-once"),
            RequestTimeoutMs = read.Int("sql.request-timeout"),
            RestartBackoffMs = read.Int("sql.restart-backoff"),
            RestartBackoffMaxMs = read.Int("sql.restart-backoff-max"),
            MaxPersistentQueries = read.Int("sql.max-persistent-queries"),
            MaxPushQueries = read.Int("sql.max-push-queries"),
            MaxScans = read.Int("sql.max-scans"),
            MaxPullQueries = read.Int("sql.max-pull-queries"),
            MaxCatalogEntries = read.Int("sql.max-catalog-entries"),
            MaxWorkersPerQuery = read.Int("sql.max-workers-per-query"),
            MaxQueryMemoryBytes = read.Number("sql.max-query-memory"),
            StateBudgetBytes = read.Number("sql.state-budget"),
            TransientBudgetBytes = read.Number("sql.transient-budget"),
            MaxResultRows = read.Int("sql.max-result-rows"),
            MaxValueBytes = read.Int("sql.max-value-size"),
            MaxStatementBytes = read.Int("sql.max-statement-size"),
            MaxNestingDepth = read.Int("sql.max-nesting-depth"),
            RegexTimeoutMs = read.Int("sql.regex-timeout"),
            ProcessingLogRate = read.Int("sql.processing-log-rate"),
        };
    }
}
