using System.Net;
using System.Text.Json;
using ActorBroker.Client.Serdes;
using ActorBroker.WebConsole.Messages.Reading;
using ActorBroker.WebConsole.Messages.Showing;
using ExternalRegistry = ActorBroker.WebConsole.Messages.Showing.SchemaRegistry;

namespace ActorBroker.WebConsole.Tests.Messages;

public sealed class SchemaRegistryTests : IDisposable
{
    private readonly HttpListener listener = new();
    private readonly ExternalRegistry registry;

    /// <summary>What the registry has, by path.</summary>
    private readonly Dictionary<string, object> answers = [];

    public SchemaRegistryTests()
    {
        var address = $"http://127.0.0.1:{FreePorts.One()}/";
        listener.Prefixes.Add(address);
        listener.Start();
        registry = new ExternalRegistry(new Uri(address), Eventually.Deadline);
        _ = ServeAsync();
    }

    [Fact]
    public async Task Files_that_a_schema_of_Protobuf_imports_are_asked_for()
    {
        answers["/schemas/ids/17"] = new { schemaType = "PROTOBUF", schema = "package shop; message Order { parts.Part part = 1; }", references = new[] { new { name = "parts.proto", subject = "parts/part", version = 2 } } };
        answers["/subjects/parts%2Fpart/versions/2"] = new { schema = "package parts; message Part { Size size = 1; }", references = new[] { new { name = "size.proto", subject = "size", version = 1 } } };
        answers["/subjects/size/versions/1"] = new { schema = "package parts; message Size { int32 width = 1; }" };

        var found = await FindAsync(17);

        Assert.Equal("width", found!.Protobuf!.Find([0])!.Fields[1].Type!.Fields[1].Type!.Fields[1].Name);
    }

    [Fact]
    public async Task A_schema_that_cannot_be_read_leaves_the_numbers()
    {
        answers["/schemas/ids/18"] = new { schemaType = "PROTOBUF", schema = "messages are not like this" };

        Assert.Equal((ValueFormats.Protobuf, null), await FindAsync(18) is { } found ? (found.Format, found.Protobuf) : default);
        Assert.Null(await FindAsync(19));
    }

    [Fact]
    public async Task Avro_references_are_resolved_transitively()
    {
        static object[] Uses(string name) => [new { name, subject = name, version = 1 }];
        answers["/schemas/ids/20"] = new { schema = """["null","A"]""", references = Uses("A") };
        answers["/subjects/A/versions/1"] =
            new { schema = """{"type":"record","name":"A","fields":[{"name":"b","type":"B"}]}""", references = Uses("B") };
        answers["/subjects/B/versions/1"] = new { schema = """{"type":"enum","name":"B","symbols":["X"]}""" };

        var schema = await FindAsync(20);
        var shown = ValueText.Show([0, 0, 0, 0, 20, 2, 0], ValueFormats.Auto, schema);

        Assert.Contains("\"b\": \"X\"", shown.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_presenter_decodes_a_value_that_has_only_an_id()
    {
        answers["/schemas/ids/21"] = new { schema = """{"type":"record","name":"Empty","fields":[]}""" };
        var presenter = new MessagePresenter(new([], "t"), registry);
        var record = presenter.Hide(new(new("t", 0), 0, 0, null, new byte[] { 0, 0, 0, 0, 21 }, [], 0));

        await Eventually.Holds(async () => await presenter.PresentAsync(record, CancellationToken.None) is { Value.Text: "{}" });
    }

    public void Dispose()
    {
        registry.Dispose();
        listener.Close();
    }

    private ValueTask<DisplaySchema?> FindAsync(byte id) => new SchemaCache(registry.Codec, new("t", IsKey: false), isRequired: true)
        .FindAsync(new RecordFrame(new byte[] { 0, 0, 0, 0, id }), CancellationToken.None);

    private async Task ServeAsync()
    {
        while (listener.IsListening)
        {
            var context = await listener.GetContextAsync();
            var isKnown = answers.TryGetValue(context.Request.RawUrl!.Split('?')[0], out var answer);
            context.Response.StatusCode = isKnown ? 200 : 404;
            await context.Response.OutputStream.WriteAsync(JsonSerializer.SerializeToUtf8Bytes(answer));
            context.Response.Close();
        }
    }
}
