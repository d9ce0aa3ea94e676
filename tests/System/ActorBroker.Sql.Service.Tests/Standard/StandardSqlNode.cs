using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Scans;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;
using ActorBroker.Sql.Service.Tests.Api;
using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Standard;

/// <summary>A node with topics of loans and books. The user eve may read only the books.</summary>
public sealed class StandardSqlNode : IAsyncLifetime
{
    /// <summary>More records than are read in advance to infer the columns.</summary>
    public const int ManyRecords = 110_000;

    public DirectoryInfo Spill { get; } = Scratch.Create("sql-spill-");

    public TestKafka Kafka { get; private set; } = null!;

    public SqlHttpClient Client { get; private set; } = null!;

    internal SqlQueryContext Context => new(
        new() { BootstrapServers = Kafka.BootstrapServers, Security = Kafka.SecurityOf("admin") },
        SqlCatalog.Empty,
        SqlLimits.Default with { SpillDirectory = Spill.FullName });

    public async Task InitializeAsync()
    {
        Kafka = await TestKafka.StartAsync(options => options.Config("sql.spill-directory", Spill.FullName).Config("log.retention.ms", "-1")
            .User("admin", "a").User("eve", "e").Acl(new(new(AclResourceType.Topic, "books"), "User:eve", AclOperation.Read)).Http = true);
        Client = SqlHttpClient.Of(Kafka, "admin:a");
        Client.Timeout = TimeSpan.FromMinutes(5);
        await FillAsync(
            "library.loans-v1",
            """{"id":1,"book":"dune","days":7,"due":"2026-05-01T09:30:00+02:00","reader":{"town":"Ayr"},"tags":["a","b"]}""",
            """{"id":2,"book":"dune","days":21,"due":"2026-05-01T07:45:00Z","reader":{"town":"Ely"},"tags":[]}""",
            """{"id":3,"book":"emma","days":2,"due":"2026-06-11T18:00:00Z","reader":{"town":"Ayr"}}""",
            """{"id":4,"book":null,"days":null}""",
            """{"id":5,""");
        await FillAsync("books", """{"book":"dune","shelf":"sf"}""", """{"book":"emma","shelf":"classic"}""");
        await FillAsync("flags", """{"rare":true}""");
        await FillAsync("many", Enumerable.Range(0, ManyRecords).Select(static n => n == ManyRecords / 2
            ? $$$"""{"n":{{{n}}},"code":"007","price":0.5,"rare":true,"unset":3,"o":{"a":1,"b":2}}"""
            : $$$"""{"n":{{{n}}},"code":7,"price":1,"unset":null,"o":{"a":1}}"""));
    }

    public async Task DisposeAsync()
    {
        Client.Dispose();
        await Kafka.DisposeAsync();
    }

    /// <summary>Produces values without keys to one partition, a second apart.</summary>
    public Task FillAsync(string topic, params IEnumerable<string?> values) =>
        ProduceAsync(values.Select((value, i) => new ProducerRecord(topic, null, value) { Partition = 0, TimestampMs = 1000L * i }));

    public async Task ProduceAsync(IEnumerable<ProducerRecord> records)
    {
        await using var producer =
            new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, Security = Kafka.SecurityOf("admin") });
        await Task.WhenAll(records.Select(record => producer.ProduceAsync(record)));
    }

    /// <summary>Returns the rows of a query on the node as JSON without quotes.</summary>
    public async Task<string> RowsAsync(string ksql)
    {
        var elements = (await Client.CallAsync("query", new { ksql })).AsArray();
        Assert.True(elements[^1]!["errorMessage"] is null, $"{elements[^1]}");
        var rows = elements.Select(static element => element!["row"]?["columns"]).OfType<JsonNode>();
        return string.Concat(rows.Select(static row => row.ToJsonString().Replace("\"", "")));
    }

    /// <summary>Returns the error of a query on the node, whether or not the response had started.</summary>
    public async Task<string> ErrorAsync(string ksql)
    {
        using var response = await Client.PostAsync("query", System.Net.Http.Json.JsonContent.Create(new { ksql }));
        var body = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
        return (string?)(body is JsonArray elements ? elements[^1]!["errorMessage"] : body)?["message"] ?? $"no error: {body}";
    }

    /// <summary>Runs a query in this process, as the shell does.</summary>
    internal static async Task<(SqlQueryResult Result, string Rows)> RunAsync(string sql, SqlQueryContext context)
    {
        var statement = SqlStandardParser.ParseStatement(new(sql, 0, sql.Length), context.Limits, new Dictionary<string, string>());
        await using var result = await SqlQueries.OpenAsync(statement, context, default);
        var rows = await result.ReadAsync(default).SelectMany(static batch => batch).ToListAsync();
        return (result, string.Join("; ", rows.Select(static row => string.Join(' ', row.Values.Select(SqlValues.ToText)))));
    }

    /// <summary>Returns this process's children that run a query.</summary>
    internal static List<int> QueryProcesses() =>
    [
        .. Directory.GetDirectories($"/proc/{Environment.ProcessId}/task").SelectMany(static task => Read($"{task}/children").Split(' '))
            .Where(static id => id is not "" && Read($"/proc/{id}/cmdline").Contains("sql-engine")).Select(int.Parse),
    ];

    internal static void Kill(int id)
    {
        using var process = Process.GetProcessById(id);
        process.Kill();
    }

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            // The thread or the process has just ended.
            return "";
        }
    }
}

[CollectionDefinition(nameof(StandardSqlNode))]
public sealed class StandardSqlCollection : ICollectionFixture<StandardSqlNode>;
