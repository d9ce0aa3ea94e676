using ActorBroker.FaultHarness;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Guarantees.Flows;

internal abstract class ConnectorFlow(string name, string title, FlowRoles roles, params string[] services)
    : Flow(name, title, roles, ["connect", .. services])
{
    private const string Strings = "org.apache.kafka.connect.storage.StringConverter";

    protected string Path => Scene.PathOf(Name);

    protected abstract Dictionary<string, string> Settings { get; }

    protected override bool CommitsLater => Roles == FlowRoles.Reader;

    private string Route => $"/connect/connectors/{Name}";

    protected override Task CreateAsync(CancellationToken cancellation)
    {
        var settings = Settings;
        settings[Roles == FlowRoles.Reader ? "topics" : "topic"] = Name;
        settings.TryAdd("key.converter", Strings);
        settings.TryAdd("value.converter", Strings);
        return Site.CallAsync("PUT", $"{Route}/config", settings, cancellation);
    }

    protected override async Task SetPausedAsync(bool pauses, CancellationToken cancellation)
    {
        // A source's file is its backlog, so it keeps running.
        pauses &= Roles == FlowRoles.Reader;
        await Site.CallAsync("PUT", $"{Route}/{(pauses ? "pause" : "resume")}", null, cancellation);
        while (pauses && (await GetStatusAsync(cancellation)).Contains("RUNNING", StringComparison.Ordinal))
        {
            await Task.Delay(Backoff, cancellation);
        }
    }

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        if (await GetStatusAsync(cancellation) is var status && status.Contains("FAILED", StringComparison.Ordinal))
        {
            throw new ReaderStoppedException(status);
        }

        Recorder.ReceiveAll(await ReadOutputAsync(cancellation));
    }

    protected abstract Task<string?> ReadOutputAsync(CancellationToken cancellation);

    private async Task<string> GetStatusAsync(CancellationToken cancellation) =>
        (await Site.CallAsync("GET", $"{Route}/status", null, cancellation))!.ToJsonString();
}

internal sealed class FileSinkFlow() : ConnectorFlow("file_sink", "Sink connector", FlowRoles.Reader)
{
    protected override Dictionary<string, string> Settings => new() { ["connector.class"] = "FileStreamSink", ["file"] = Path };

    protected override async Task<string?> ReadOutputAsync(CancellationToken cancellation)
    {
        using var reader = new StreamReader(Path, new FileStreamOptions { Share = FileShare.ReadWrite });
        return await reader.ReadToEndAsync(cancellation);
    }
}

internal sealed class JdbcSinkFlow() : ConnectorFlow("jdbc_sink", "JDBC sink with `offsets.table`", FlowRoles.Reader)
{
    protected override Promise Promise => OnceInOrder;

    protected override Dictionary<string, string> Settings => new()
    {
        ["connector.class"] = "io.confluent.connect.jdbc.JdbcSinkConnector",
        ["connection.url"] = $"jdbc:sqlite:{Path}?busy_timeout=30000",
        ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
        ["value.converter.schemas.enable"] = "false",
        ["auto.create"] = "true",
        ["offsets.table"] = "progress",
    };

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await QueryAsync("CREATE TABLE IF NOT EXISTS jdbc_sink (id TEXT)", cancellation);
        await base.CreateAsync(cancellation);
    }

    protected override Task<string?> ReadOutputAsync(CancellationToken cancellation) =>
        QueryAsync("SELECT group_concat(id) FROM jdbc_sink", cancellation);

    private async Task<string?> QueryAsync(string statement, CancellationToken cancellation)
    {
        await using var database = new SqliteConnection($"Data Source={Path};Pooling=false");
        await database.OpenAsync(cancellation);
        await using var query = new SqliteCommand(statement, database);
        return await query.ExecuteScalarAsync(cancellation) as string;
    }
}

/// <summary>Reads the ids from the table's uncompressed data files.</summary>
internal sealed class IcebergSinkFlow() : ConnectorFlow("iceberg_sink", "Iceberg sink", FlowRoles.Reader, "iceberg")
{
    /// <summary>The files include uncommitted ones, and their statistics repeat ids.</summary>
    protected override Promise Promise => Promise.AtLeastOnce;

    protected override Dictionary<string, string> Settings => new()
    {
        ["connector.class"] = "org.apache.iceberg.connect.IcebergSinkConnector",
        ["value.converter"] = "org.apache.kafka.connect.json.JsonConverter",
        ["value.converter.schemas.enable"] = "false",
        ["iceberg.catalog.type"] = "actorbroker",
        ["iceberg.catalog.warehouse"] = Directory.CreateDirectory(Path).FullName,
        ["iceberg.tables"] = "db.messages",
        ["iceberg.tables.auto-create-enabled"] = "true",
        ["iceberg.tables.auto-create-props.write.parquet.compression-codec"] = "uncompressed",
        ["iceberg.control.commit.interval-ms"] = "200",
    };

    protected override async Task<string?> ReadOutputAsync(CancellationToken cancellation) => string.Concat(await Task.WhenAll(
        Directory.GetFiles(Path, "*.parquet", SearchOption.AllDirectories).Select(file => File.ReadAllTextAsync(file, cancellation))));
}

/// <summary>A line counts as acknowledged once it is in the file.</summary>
internal sealed class FileSourceFlow() : ConnectorFlow("file_source", "Source connector", FlowRoles.Writer)
{
    protected override Promise Promise => InOrder;

    protected override Dictionary<string, string> Settings => new() { ["connector.class"] = "FileStreamSource", ["file"] = Path };

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await File.AppendAllTextAsync(Path, "", cancellation);
        await base.CreateAsync(cancellation);
    }

    protected override Task WriteAsync(string body, CancellationToken cancellation) =>
        File.AppendAllLinesAsync(Path, [body], CancellationToken.None);

    protected override async Task<string?> ReadOutputAsync(CancellationToken cancellation) => await Site.ReadAllAsync(Name, cancellation);
}
