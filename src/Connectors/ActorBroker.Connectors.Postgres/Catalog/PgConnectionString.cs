using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Settings;
using Npgsql;

namespace ActorBroker.Connectors.Postgres.Catalog;

internal static class PgConnectionString
{
    /// <summary>Gets the session settings that the value parsers rely on.</summary>
    public static IReadOnlyList<string> TextFormat { get; } =
    [
        "DateStyle=ISO", "IntervalStyle=iso_8601", "TimeZone=UTC", "bytea_output=hex", "extra_float_digits=3",
        "standard_conforming_strings=on",
    ];

    /// <exception cref="PluginSettingsException">A certificate file is not allowed or not usable.</exception>
    public static string Build(CdcSettings settings)
    {
        var (options, context) = (settings.Options, settings.Context);

        // A snapshot's transaction is idle while the task is paused or Kafka is slow.
        var session = TextFormat.Append("idle_in_transaction_session_timeout=0");
        var builder = new NpgsqlConnectionStringBuilder
        {
            Host = options.Hostname,
            Port = options.Port,
            Username = options.User,
            Password = options.Password,
            Database = options.Database,
            ApplicationName = "ActorBroker Connect",
            Pooling = false,
            Enlist = false,
            TcpKeepAlive = options.TcpKeepAlive,
            CommandTimeout = (int)Math.Ceiling(options.QueryTimeout.TotalSeconds),
            ReadBufferSize = 64 * 1024,
            ClientEncoding = "UTF8",
            Timezone = "UTC",
            Options = string.Join(' ', session.Select(static setting => "-c " + setting)),
            GssEncryptionMode = GssEncryptionMode.Disable,
            SslMode = Enum.Parse<SslMode>(options.SslMode.Replace("-", ""), ignoreCase: true),
            RootCertificate = ExistingFile(context, "database.sslrootcert", options.SslRootCertificate),
            SslCertificate = ExistingFile(context, "database.sslcert", options.SslCertificate),
            SslKey = ExistingFile(context, "database.sslkey", options.SslKey),
            SslPassword = options.SslPassword,
        };
        if (builder.SslKey is { } key && !File.ReadLines(key).Any(static line => line.Contains("-----BEGIN", StringComparison.Ordinal)))
        {
            throw new PluginSettingsException(
                "database.sslkey", "The key is not in PEM format. Convert it with: openssl pkey -inform DER -in key.pk8 -out key.pem");
        }

        if (!context.AllowsAmbientCredentials)
        {
            WithholdWorkerCredentials(builder);
        }

        return builder.ConnectionString;
    }

    // Npgsql falls back to PGPASSWORD, ~/.pgpass, Kerberos tickets and ~/.postgresql, which belong to the worker.
    private static void WithholdWorkerCredentials(NpgsqlConnectionStringBuilder builder)
    {
        builder.Password = string.IsNullOrEmpty(builder.Password) ? "(none)" : builder.Password;
        builder.RequireAuth = "!GSS,!SSPI";
        builder.SslKey ??= builder.SslCertificate;
        var certificate = Environment.GetEnvironmentVariable("PGSSLCERT")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql", "postgresql.crt");
        if (builder is { SslCertificate: null, SslMode: not SslMode.Disable } && File.Exists(certificate))
        {
            throw new PluginSettingsException(
                "database.sslcert", "Connectors may not use the worker's default PostgreSQL client certificate. Set database.sslcert.");
        }
    }

    private static string? ExistingFile(PluginContext context, string setting, string? path)
    {
        path = string.IsNullOrEmpty(path) ? null : context.ResolvePath(setting, path);
        return path is null || File.Exists(path)
            ? path
            : throw new PluginSettingsException(setting, "The file does not exist on the worker.");
    }
}
