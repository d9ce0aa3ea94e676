using System.Buffers;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Plugins;
using ActorBroker.Connect.Runtime;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit.Abstractions;

namespace ActorBroker.Connect.Tests;

/// <summary>Runs the cases in the folder that <c>CONNECT_CASES</c> names, or else those in the Cases folder.</summary>
public sealed class ConnectCases(ITestOutputHelper output)
{
    private static readonly PluginCatalog Catalog = new([], NullLogger.Instance);

    private static string Folder => CaseFolder.Named ?? Path.Combine(Checkout.Root, "tests/System/ActorBroker.Connect.Tests/Data/Cases");

    [Fact]
    public async Task Transforms_and_converters_give_the_results_of_Kafka()
    {
        Assert.True(Directory.Exists(Folder), $"{Folder} does not exist. Set CONNECT_CASES to a folder of cases.");
        var cases = Directory.GetFiles(Folder, "*.json")
            .SelectMany(file => JsonNode.Parse(File.ReadAllText(file)) as JsonArray ?? []).OfType<JsonObject>().ToList();
        Assert.True(cases.Count > 0 || File.Exists(Path.Combine(Folder, "rest.json")), $"{Folder} has no cases.");

        var failures = new List<string>();
        foreach (var test in cases)
        {
            if (await Record.ExceptionAsync(() => CheckAsync(test)) is { } error)
            {
                failures.Add($"{test["name"]}\n{error.Message}");
            }
        }

        var summary = $"{cases.Count - failures.Count} of {cases.Count} cases passed.";
        output.WriteLine(summary);
        Assert.True(failures.Count == 0, string.Join('\n', [summary, .. failures]));
    }

    private static async Task CheckAsync(JsonObject test)
    {
        var expect = test["expect"]!;
        var expected = expect["error"] is { } failure ? $"{failure["when"]} error"
            : expect["record"] is { } record ? CaseData.Show(CaseData.Record(record))
            : expect["datum"] is { } datum ? CaseData.Show(CaseData.Datum(datum))
            : CaseData.Show(CaseData.Bytes(expect["bytes"]));
        var config = test["config"]!.AsObject().ToDictionary(entry => entry.Key, entry => entry.Value?.ToString());
        var when = "configure";
        try
        {
            var (owner, apply) = test.ContainsKey("converter") ? CreateConverter(test, config) : await CreateChainAsync(test, config);
            await using (owner)
            {
                when = "apply";
                Compare(CaseData.Show(await apply()), "");
                Compare(CaseData.Show(await apply()), "(the second time, with warm caches and the same input)");
            }
        }
        catch (Exception error) when (error is PluginSettingsException or ConnectDataException)
        {
            Compare($"{when} error", error.Message);
        }

        void Compare(string actual, string note) => Assert.True(expected == actual, $"  expected {expected}\n  actual   {actual} {note}");
    }

    private static async Task<(IAsyncDisposable, Func<Task<object?>>)> CreateChainAsync(JsonNode test, Dictionary<string, string?> config)
    {
        (config["name"], config["connector.class"]) = ("case", "FileStreamSink");
        var reader = new ConnectorSettingsReader(config);
        var spec = new PipelineSpec(reader, reader.Bind<FrameworkOptions>(), Catalog, new Dictionary<string, string>());
        if (reader.Errors.Count > 0)
        {
            throw new PluginSettingsException(reader.Errors);
        }

        var pipeline = await RecordPipeline.CreateAsync(spec, new PluginContext());
        var input = CaseData.Record(test["input"]!);
        return (pipeline, () => Task.FromResult<object?>(pipeline.Apply(input)));
    }

    private static (IAsyncDisposable, Func<Task<object?>>) CreateConverter(JsonNode test, Dictionary<string, string?> config)
    {
        var context = new PluginContext { Role = Enum.Parse<ConverterRole>((string)test["role"]!, ignoreCase: true) };
        var entry = Catalog.Resolve(PluginKind.Converter, (string)test["converter"]!, "converter");
        var converter = entry.Create<RecordConverter>(config, context);
        return (converter, (string?)test["direction"] == "write" ? WriteAsync : ReadAsync);

        async Task<object?> WriteAsync()
        {
            var bytes = new ArrayBufferWriter<byte>();
            return await converter.WriteAsync("t", CaseData.Datum(test["datum"]), bytes, default) ? bytes.WrittenSpan.ToArray() : null;
        }

        async Task<object?> ReadAsync() => await converter.ReadAsync("t", CaseData.Bytes(test["bytes"])?.AsMemory(), default);
    }
}
