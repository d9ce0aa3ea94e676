using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Debezium.Transforms;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class ExtractNewRecordStateTests
{
    private const string Mode = "delete.tombstone.handling.mode=";

    private static readonly ConnectStruct Row = new(ConnectSchema.Struct(new ConnectField("to", ConnectSchema.String)).Optional(), ["eu"]);
    private static readonly ConnectStruct Source = new(ConnectSchema.Struct(new ConnectField("table", ConnectSchema.String)), ["orders"]);
    private static readonly ConnectSchema Envelope = ConnectSchema.Struct(
        new("before", Row.Schema), new("after", Row.Schema), new("source", Source.Schema), new("op", ConnectSchema.String));

    private static readonly ConnectRecord Tombstone = new() { Topic = "t", Key = "k" };

    [Theory]
    [InlineData("", "t:null")]
    [InlineData(Mode + "drop", "")]
    [InlineData(Mode + "delete-to-tombstone", "t:tombstone")]
    [InlineData(Mode + "rewrite", "t:Struct{to=eu,__deleted=true}")]
    [InlineData(Mode + "rewrite-with-tombstone route.by.field=to", "eu:Struct{to=eu,__deleted=true} eu:tombstone")]
    [InlineData("drop.tombstones=false", "t:tombstone")]
    [InlineData("delete.handling.mode=rewrite", "t:Struct{to=eu,__deleted=true}")]
    public void The_mode_decides_what_remains_of_a_delete_and_its_tombstone(string settings, string expected)
    {
        var records = new[] { Change("d", Row, null), Tombstone }.Select(Create(settings).Apply).OfType<ConnectRecord>();

        Assert.Equal(expected, string.Join(' ', records.Select(static record =>
            $"{record.Topic}:{(record.Value == default ? "tombstone" : JavaText.Of(record.Value.Value))}")));
    }

    [Fact]
    public void Fields_of_the_envelope_become_fields_and_headers()
    {
        var record = Create("add.fields=op,source.table,before.to add.fields.prefix=_ add.headers=table:from")
            .Apply(Change("c", null, Row))!;

        Assert.Equal("Struct{to=eu,_op=c,_source_table=orders}", JavaText.Of(record.Value.Value));
        Assert.Equal(new("__from", new(ConnectSchema.String.Optional(), "orders")), Assert.Single(record.Headers));
    }

    [Fact]
    public void Truncations_are_dropped_and_other_records_pass()
    {
        var other = Tombstone with { Value = Source };

        Assert.Null(Create("").Apply(Change("t", null, null)));
        Assert.Same(other, Create("").Apply(other));
    }

    [Fact]
    public void Malformed_fields_are_rejected_and_missing_fields_are_left_out()
    {
        Assert.Throws<PluginSettingsException>(() => Create("add.fields=a.b.c"));
        Assert.Single(Create("add.fields=after.x").Apply(Change("c", null, Row))!.Value.Schema!.Fields);
    }

    private static ConnectRecord Change(string operation, ConnectStruct? before, ConnectStruct? after) =>
        Tombstone with { Value = new ConnectStruct(Envelope with { Name = "t.Envelope" }, [before, after, Source, operation]) };

    private static ExtractNewRecordState Create(string settings) => PluginHarness.Create<ExtractNewRecordState>(
        settings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static setting => setting.Split('='))
            .ToDictionary(static pair => pair[0], static string? (pair) => pair[1]));
}
