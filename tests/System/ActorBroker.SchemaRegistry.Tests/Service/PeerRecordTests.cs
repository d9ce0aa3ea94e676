using System.Text;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>Records that other registries write differently, as lines of the form <c>key TAB value</c>.</summary>
public sealed class PeerRecordTests
{
    [Fact]
    public void Redpanda_deletes_a_subject_without_naming_a_version()
    {
        var state = Replay([Line("a", 1, "'int'"), "{'keytype':'DELETE_SUBJECT','subject':'a','magic':0,'seq':1}\t{'subject':'a'}"]);

        Assert.True(Assert.Single(state.BySubject).Deleted);
    }

    [Fact]
    public void Karapace_deletes_with_an_empty_value()
    {
        string[] lines = [Line("a", 1, "'int'"), "{'keytype':'CONFIG','subject':'a','magic':0}\t{'compatibilityLevel':'NONE'}"];

        var state = Replay([.. lines, .. lines.Select(static line => line.Split('\t')[0] + "\t")]);

        Assert.Equal((0, 0, 0, 1), (state.BySubject.Count, state.Settings.Count, state.SkippedCount, state.MaxIds["."]));
    }

    [Theory]
    [InlineData("AVRO", "{'type':'array','items':'A'}", "{'items': 'A', 'type': 'array'}")]
    [InlineData("JSON", "{'title':'t','$ref':'A'}", "{'$ref': 'A', 'title': 't'}")]
    [InlineData("PROTOBUF", "import 'A'; message M{optional A a=1;}", "import 'A';\nmessage M { optional A a = 1; } // note")]
    public void An_id_with_references_may_be_stored_in_two_layouts(string type, string one, string other)
    {
        string[] lines = [Line("a", 1, one), Line("b", 1, other), Line("conflict", 1, other.Replace('A', 'B'))];
        var fields = $"'schemaType':'{type}','references':[{{'name':'A','subject':'later','version':1}}],'id'";

        var state = Replay([.. lines.Select(line => line.Replace("'id'", fields))]);

        Assert.Equal(["a", "b"], state.BySubject.Select(static version => version.Subject));
    }

    [Fact]
    public void The_subjects_of_an_id_share_its_text()
    {
        var schema = $"{{'type':'fixed','name':'F','size':1,'doc':'{new string('d', 28_000)}'}}";
        string[] lines = [.. Enumerable.Range(0, 100).Select(tenant => Line($"tenant-{tenant}", 1, schema))];

        var state = Replay(lines);

        Assert.Equal(100, state.BySubject.Count);
        Assert.All(state.BySubject, version => Assert.Same(state.BySubject[0].Content.Text, version.Content.Text));
        Assert.InRange(state.MemoryBytes, 56_000, 200_000);
        Assert.Equal(0, Replay([.. lines, .. lines.Select(static line => line.Split('\t')[0] + "\t")]).MemoryBytes);
    }

    private static string Line(string subject, int id, string schema) =>
        $"{{'keytype':'SCHEMA','subject':'{subject}','version':1,'magic':1}}\t{RegistryScript.Body(schema, $"'id':{id}")}";

    private static RegistryState Replay(string[] lines)
    {
        var builder = new RegistryStateBuilder(new());
        foreach (var (offset, line) in lines.Index())
        {
            var parts = Array.ConvertAll(line.Replace('\'', '"').Split('\t'), Encoding.UTF8.GetBytes);
            builder.Apply(new(new(parts[0]), parts[1], offset));
        }

        return builder.Build(lines.Length);
    }
}
