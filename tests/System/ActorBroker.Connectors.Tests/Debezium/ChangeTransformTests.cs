using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Transforms;
using static ActorBroker.Connectors.Tests.Debezium.ChangeEvents;

namespace ActorBroker.Connectors.Tests.Debezium;

public sealed class ChangeTransformTests
{
    private const string Shards = @"topic.regex=(.*)_\d+ topic.replacement=$1 ";

    [Theory]
    [InlineData("", """{"id":5,"__dbz__physicalTableIdentifier":"db.stock_2"}""")]
    [InlineData(@"key.field.name=shard key.field.regex=.*_(\d+) key.field.replacement=$1", """{"id":5,"shard":"2"}""")]
    [InlineData("key.field.name=shard key.field.regex=other key.field.replacement=x", """{"id":5,"shard":"db.stock_2"}""")]
    [InlineData("key.enforce.uniqueness=false", """{"id":5}""")]
    public void A_shard_and_its_tombstone_get_the_logical_topic_and_the_same_key(string settings, string key)
    {
        var (router, change) = (Create<LogicalTableRouter>(Shards + settings), Stock("db.stock_2", "d", 3, null));

        Assert.All([change, change with { Value = default }], record =>
        {
            var routed = router.Apply(record);
            Assert.Equal(("db.stock", key, "db.stock.Key"), (routed.Topic, JsonOf(routed.Key), routed.Key.Schema!.Name));
            Assert.Equal(JsonOf(record.Value), JsonOf(routed.Value));
        });
    }

    [Fact]
    public void All_shards_get_one_schema()
    {
        var router = Create<LogicalTableRouter>(Shards + "schema.name.adjustment.mode=avro");
        var (first, second) = (router.Apply(Stock("my-db.stock_1", "u", 1, 2)), router.Apply(Stock("my-db.stock_2", "c", null, 2)));

        var schema = first.Value.Schema!;
        schema.Validate(second.Value.Value);
        Assert.Equal(("my_db.stock.Envelope", "my_db.stock.Value", 2), (schema.Name, schema.Fields[1].Schema.Name, schema.Version));
    }

    [Fact]
    public void Other_topics_pass_and_a_key_pattern_needs_a_replacement()
    {
        var other = Stock("db.prices", "c", null, 1);

        Assert.Same(other, Create<LogicalTableRouter>(Shards).Apply(other));
        Assert.Throws<PluginSettingsException>(() => Create<LogicalTableRouter>(Shards + "key.field.regex=.*"));
    }

    [Fact]
    public void The_former_unwrap_transform_drops_deletes_and_takes_its_former_settings()
    {
        var unwrap = Create<UnwrapFromEnvelope>("operation.header=true add.source.fields=lsn");
        var record = unwrap.Apply(Stock("t", "c", null, 4))!;

        Assert.Equal(("""{"id":5,"place":"A","count":4,"__lsn":7}""", "__debezium-operation=c"), (JsonOf(record.Value), Headers(record)));
        Assert.Null(unwrap.Apply(Stock("t", "d", 4, null)));
    }

    [Theory]
    [InlineData("", """{"id":5,"count":2}""")]
    [InlineData("drop.fields.keep.schema.compatible=false", """{"count":2}""")]
    public void Unchanged_columns_can_be_dropped(string settings, string expected)
    {
        var marked = Create<ExtractChangedRecordState>("header.changed.name=new header.unchanged.name=same").Apply(Stock("t", "u", 1, 2));
        var record = Create<ExtractNewRecordState>("drop.fields.header.name=same " + settings).Apply(marked)!;

        Assert.Equal((expected, "new=[count] same=[id, place]"), (JsonOf(record.Value), Headers(record)));
    }

    private static ConnectRecord Stock(string topic, string operation, int? before, int? after)
    {
        return Change(topic, operation, With(before), With(after)) with { Key = Row(topic + ".Key", ("id", ConnectSchema.Int32, 5)) };

        ConnectStruct? With(int? count) => count is null ? null : Row(
            topic + ".Value", ("id", ConnectSchema.Int32, 5), ("place", ConnectSchema.String.Optional(), "A"),
            ("count", ConnectSchema.Int32.Optional(), count));
    }
}
