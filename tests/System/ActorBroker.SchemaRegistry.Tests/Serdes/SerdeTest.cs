using System.Text;
using ActorBroker.Cli;
using ActorBroker.Client.Serdes;
using ActorBroker.SchemaRegistry.Tests;
using ActorBroker.Testing;
using Avro;
using Avro.Generic;
using Avro.Specific;

namespace ActorBroker.Serdes.Tests;

/// <summary>Gives each test a unique topic name, a registry client and the command line.</summary>
[Collection(nameof(RegistryClusters))]
public abstract class SerdeTest(RegistryClusters clusters) : IDisposable
{
    protected const string Id = """{"name":"id","type":"int"}""";
    protected const string Note = """{"name":"note","type":"string","default":"none"}""";

    private readonly DirectoryInfo directory = Scratch.Create("serdes-");

    protected TestKafka Kafka => clusters.Single;

    protected TestKafka Secured => clusters.Secured;

    protected SchemaRegistryClient Registry { get; } = new(clusters.Single.SchemaRegistryUrl);

    protected string Topic { get; } = $"serdes-{Guid.NewGuid():N}";

    protected string Subject => $"{Topic}-value";

    public void Dispose()
    {
        Registry.Dispose();
        directory.Delete(recursive: true);
        GC.SuppressFinalize(this);
    }

    protected static string Order(params string[] fields) =>
        $$"""{"type":"record","name":"Order","namespace":"shop","fields":[{{string.Join(',', fields)}}]}""";

    protected static GenericRecord Generic(string schema, params object?[] values)
    {
        var record = new GenericRecord((RecordSchema)Schema.Parse(schema));
        foreach (var (index, value) in values.Index())
        {
            record.Add(index, value);
        }

        return record;
    }

    /// <param name="command">The arguments, separated by spaces.</param>
    protected async Task<(int Code, string Out, string Error)> RunAsync(string command, string input = "", TestKafka? cluster = null)
    {
        cluster ??= Kafka;
        using StringWriter output = new() { NewLine = "\n" }, error = new();
        var context = new CommandContext(() => new MemoryStream(Encoding.UTF8.GetBytes(input)), output, error, false, false);
        string[] connection = ["--bootstrap-server", cluster.BootstrapServers, "--schema-registry", cluster.SchemaRegistryUrl];
        return (await CommandLine.RunAsync([.. command.Split(' '), .. connection], context), output.ToString(), error.ToString());
    }

    protected async Task<string> SucceedAsync(string command, string input = "", TestKafka? cluster = null)
    {
        var (code, output, error) = await RunAsync(command, input, cluster);
        Assert.True(code == 0, error + output);
        return output.TrimEnd();
    }

    /// <summary>Saves a file as Windows PowerShell does, in UTF-16.</summary>
    protected string Save(string name, string text)
    {
        var path = Path.Combine(directory.FullName, name);
        File.WriteAllText(path, text, Encoding.Unicode);
        return path;
    }
}

/// <summary>A class with the members that avrogen generates.</summary>
public sealed record Parcel : ISpecificRecord
{
#pragma warning disable IDE1006 // Confluent's deserializer finds the field by this name.
    public static readonly Schema _SCHEMA = Schema.Parse("""
        {"type":"record","name":"Parcel","namespace":"ActorBroker.Serdes.Tests","fields":[
          {"name":"id","type":"long"},
          {"name":"sent","type":["null",{"type":"long","logicalType":"timestamp-millis"}],"default":null}]}
        """);
#pragma warning restore IDE1006

    public long Id { get; set; }

    public DateTime? Sent { get; set; }

    public Schema Schema => _SCHEMA;

    public object? Get(int fieldPos) => fieldPos == 0 ? Id : Sent;

    public void Put(int fieldPos, object? fieldValue) =>
        (Id, Sent) = fieldPos == 0 ? ((long)fieldValue!, Sent) : (Id, (DateTime?)fieldValue);
}
