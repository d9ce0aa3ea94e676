using System.IO.Compression;
using System.Security.Cryptography;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Harness.Servers;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

public sealed class IcebergStoreTests : IDisposable
{
    private readonly TestLake lake = new();

    public void Dispose() => lake.Dispose();

    [Fact]
    public async Task EveryUploadHasAChecksumAndReplacesNothing()
    {
        using var server = new ScriptedS3();
        await using var sink = lake.Sink(InS3(server.Url));
        await sink.WriteAsync(Ids(0, 1));
        var uploads = server.Calls.Where(static call => call.Method == "PUT").ToList();
        Assert.Equal(5, uploads.Count);
        Assert.All(uploads, static call => Assert.Equal(Convert.ToBase64String(MD5.HashData(call.Body)), call["Content-MD5"]));
        Assert.All(uploads, static call => Assert.Equal("*", call["If-None-Match"]));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task AnOutageOfTheStoreIsNotABadRecord()
    {
        using var server = new ScriptedS3 { Script = static _ => S3Reply.Error(503, "SlowDown") };
        await using var sink = new Connect.Testing.SinkHarness(() => lake.Create(InS3(server.Url))) { ToleratesErrors = true };
        await Assert.ThrowsAsync<RetriableConnectException>(() => sink.WriteAsync(Ids(0, 1)));
        Assert.Empty(sink.DeadLetters);
    }

    [Fact]
    [Trait("Category", "Server")]
    public async Task AMirrorWorksInS3()
    {
        await using var server = await S3Server.StartAsync();
        await MirrorAsync(InS3(server.Url));
    }

    [Fact]
    [Trait("Category", "Server")]
    public async Task AMirrorWorksInAzure()
    {
        await using var server = await AzuriteServer.StartAsync();
        await MirrorAsync(
            $"iceberg.catalog.warehouse=abfs://{AzuriteServer.Container}@{AzuriteServer.Account}.localhost/lake",
            $"iceberg.catalog.adls.connection-string.{AzuriteServer.Account}={server.Url}",
            $"iceberg.catalog.adls.auth.shared-key.account.key={AzuriteServer.Key}");
        Assert.Contains((await server.ReadAllAsync("lake/db/t/data")).Keys, static name => name.Contains("deletes"));
    }

    /// <summary>The fixture has the first four records: a position delete, a unit, and both properties with offsets.</summary>
    [Fact]
    public async Task AStoredMirrorContinues()
    {
        using var server = new ScriptedS3();

        // These files are so small that every range is the whole object.
        server.Script = call => call.Method == "GET" ? new(206, server.Objects[call.Key]) : null;
        string[] settings =
            [.. InS3(server.Url), Upsert, "iceberg.tables=", "iceberg.tables.dynamic-enabled=true", "iceberg.tables.route-field=to"];
        var fixture = $"{Checkout.Root}/tests/System/ActorBroker.Connectors.Tests/Iceberg/mirror-1.zip";
        await using var archive = await ZipFile.OpenReadAsync(fixture);
        foreach (var entry in archive.Entries)
        {
            await using var content = await entry.OpenAsync();
            await content.ReadExactlyAsync(server.Objects[entry.FullName] = new byte[entry.Length]);
        }

        lake.Pointers[Table] = $"s3://{S3Server.Bucket}/{server.Objects.Keys.Single(static key => key.Contains("/00002-"))}";
        await using var sink = lake.Sink(settings);
        await sink.WriteAsync(
            At(0, 0) with { Topic = "early" }, At(1, 0), At(2, 0), At(1, 0), At(2, 3_000_000, DebeziumNames.MicroTime));

        await using var connector = lake.Create(settings);
        await using var copy = await connector.OpenCopyAsync(At(0, 0), default);
        var rows = await copy.ReadAsync(default).SelectMany(static batch => batch).OrderBy(static row => row.Key[0]).ToListAsync();
        Assert.Equal(["00:00:01", "00:00:02", "00:00:03"], rows.Select(static row => row.Values![1]));

        static ConnectRecord At(int id, long time, string unit = DebeziumNames.Time) => Change(
            ("id", ConnectSchema.Int32, id), ("at", ConnectSchema.Int64 with { Name = unit }, time), ("to", ConnectSchema.String, Table));
    }

    private static string[] InS3(string url) =>
    [
        $"iceberg.catalog.warehouse=s3://{S3Server.Bucket}", $"iceberg.catalog.s3.endpoint={url}",
        $"iceberg.catalog.s3.access-key-id={S3Server.AccessKey}", $"iceberg.catalog.s3.secret-access-key={S3Server.SecretKey}",
    ];

    private async Task MirrorAsync(params string[] store)
    {
        string[] texts = [.. Enumerable.Range(0, 600).Select(static _ => RandomNumberGenerator.GetHexString(20_000))];
        var records = texts.Select(static (text, n) => Change(("id", ConnectSchema.Int32, n % 500), ("v", ConnectSchema.String, text)))
            .ToList();
        await using var sink = lake.Sink([Upsert, .. store]);
        await sink.WriteAsync(records[..500]);
        await sink.WriteAsync(records[500..]);
        await using var connector = lake.Create([Upsert, .. store]);
        await using var copy = await connector.OpenCopyAsync(records[0], default);
        var rows = await copy.ReadAsync(default).SelectMany(static batch => batch).Select(static row => row.Values![1]).ToListAsync();
        Assert.Equal(texts[100..].Order(StringComparer.Ordinal), rows.Order(StringComparer.Ordinal));
    }
}
