using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Connectors.Iceberg.Catalogs;
using ActorBroker.Connectors.Iceberg.Format;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Connectors.Tests.Iceberg;

/// <summary>A REST catalog for one writer, on a <see cref="TestLake"/>. A real catalog loses commits only in rare races.</summary>
internal sealed class TestRestCatalog(TestLake lake) : IAsyncDisposable
{
    private WebApplication server = null!;

    public string[] Settings => ["iceberg.catalog.type=rest", $"iceberg.catalog.uri={server.Urls.Single()}"];

    /// <summary>Gets or sets the table whose next commit is acknowledged and undone.</summary>
    public string? LosesCommitTo { get; set; }

    /// <summary>Gets the bodies of the requests, each with its shape in <see cref="RestSpecification"/>.</summary>
    public List<(string Shape, JsonObject Body)> Requests { get; } = [];

    public bool IsDown { get; set; }

    public static async Task<TestRestCatalog> StartAsync(TestLake lake)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        var catalog = new TestRestCatalog(lake) { server = builder.Build() };
        catalog.server.Run(catalog.RespondAsync);
        await catalog.server.StartAsync();
        return catalog;
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private async Task RespondAsync(HttpContext http)
    {
        if (IsDown)
        {
            http.Response.StatusCode = 503;
            return;
        }

        using var tables = lake.Connect();
        var body = http.Request.Method == "POST" ? (await JsonNode.ParseAsync(http.Request.Body))!.AsObject() : null;
        if (body is not null)
        {
            Requests.Add((http.Request.Path.Value!.Split('/').Length switch { 3 => "namespace", 5 => "table", _ => "commit" }, body));
        }

        var response = new JsonObject();
        switch (http.Request.Path.Value!.Split('/')[2..])
        {
            case [_, var parent, "tables"]:
                await tables.Catalog.CreateAsync(new($"{parent}.{body!["name"]}"), body, default);
                break;
            case [_, var parent, "tables", var name]:
                var table = await LoadOrCommitAsync(tables.Catalog, new($"{parent}.{name}"), body);
                (response["metadata"], response["metadata-location"]) = (table?.Metadata.Json.DeepClone(), table?.Pointer);
                http.Response.StatusCode = table is null ? 404 : 200;
                break;
        }

        await http.Response.WriteAsync(response.ToJsonString());
    }

    private async Task<LoadedTable?> LoadOrCommitAsync(ITableCatalog catalog, TableName name, JsonObject? commit)
    {
        var table = await catalog.LoadAsync(name, default);
        if (commit is null)
        {
            return table;
        }

        var changed = await catalog.TryCommitAsync(table!, [], commit["updates"]!.AsArray(), default);
        if (LosesCommitTo == name.Text)
        {
            (lake.Pointers[name.Text], LosesCommitTo) = (table!.Pointer!, null);
        }

        return changed;
    }
}
