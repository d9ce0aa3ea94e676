using ActorBroker.Connect.Data.Transforms;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Data.Tests;

public sealed class ConfluentTransformTests
{
    private static readonly ConnectSchema Order = ConnectSchema.Struct(
        [new("shop", ConnectSchema.String.Optional()), new("day", ConnectSchema.Int32 with { Name = "io.debezium.time.Date" })]);

    [Theory]
    [InlineData("nullify", null)]
    [InlineData("retain", false)]
    [InlineData("force_optional", true)]
    public void Drop_removes_the_data_and_adjusts_its_schema(string behavior, bool? isOptional)
    {
        var result = Create<DropValue>($"schema.behavior={behavior}").Apply(Record("north"));

        Assert.Equal((null, isOptional), (result.Value.Value, result.Value.Schema?.IsOptional));
    }

    [Fact]
    public void Drop_can_require_an_optional_schema() =>
        Assert.Throws<ConnectDataException>(() => Create<DropValue>("schema.behavior=validate").Apply(Record("north")));

    [Fact]
    public void The_topic_comes_from_a_field_the_key_or_a_header()
    {
        var record = Record("north") with { Key = new(null, "east"), Headers = [new("to", "south"), new("to", "west")] };

        Assert.Equal("north", Create<ExtractTopicValue>("field=shop").Apply(record).Topic);
        Assert.Equal("east", Create<ExtractTopicKey>().Apply(record).Topic);
        Assert.Equal("west", Create<ExtractTopicHeader>("field=to").Apply(record).Topic);
    }

    [Theory]
    [InlineData("field=shop")]
    [InlineData("field=absent")]
    public void A_missing_topic_is_an_error_unless_it_is_skipped(string field)
    {
        Assert.Throws<ConnectDataException>(() => Create<ExtractTopicValue>(field).Apply(Record(null)));
        Assert.Equal("orders", Create<ExtractTopicValue>(field, "skip.missing.or.null=true").Apply(Record(null)).Topic);
    }

    [Theory]
    [InlineData("$.order.shop")]
    [InlineData("$['order'][\"shop\"]")]
    public void A_JSON_path_selects_a_nested_topic(string path)
    {
        var record = Record(null) with { Value = new(null, new ConnectMap { ["order"] = new ConnectMap { ["shop"] = "north" } }) };

        Assert.Equal("north", Create<ExtractTopicValue>($"field={path}", "field.format=JSON_PATH").Apply(record).Topic);
        Assert.Throws<PluginSettingsException>(() => Create<ExtractTopicValue>($"field={path}[0]", "field.format=JSON_PATH"));
    }

    [Fact]
    public void A_blank_field_format_is_plain() =>
        Assert.Equal("north", Create<ExtractTopicValue>("field=shop", "field.format=").Apply(Record("north")).Topic);

    [Fact]
    public void Only_tombstones_are_dropped_or_rejected()
    {
        var (record, tombstone) = (Record("north"), Record("north") with { Value = default });

        Assert.Same(record, Create<TombstoneHandlerTransform>("behavior=fail").Apply(record));
        Assert.Null(Create<TombstoneHandlerTransform>().Apply(tombstone));
        Assert.Throws<ConnectDataException>(() => Create<TombstoneHandlerTransform>("behavior=fail").Apply(tombstone));
    }

    [Theory]
    [InlineData(86_400_000L, "", "orders-1970.01.02")]
    [InlineData("2024-05-06", "", "orders-2024.05.06")]
    [InlineData("2024-05-06T23:59", "", "orders-2024.05.06")]
    [InlineData("2024-05-06T23:59:59.999999999Z", "", "orders-2024.05.06")]
    [InlineData("2024-05-06T01:00:00+02:00", "", "orders-2024.05.05")]
    [InlineData("2024-05-06T23:59:59.999999", "uuuu-MM-dd'T'HH:mm:ss.SSSSSS", "orders-2024.05.06")]
    [InlineData("06/05/2024", "dd/MM/yyyy", "orders-2024.05.06")]
    public void The_first_timestamp_of_a_map_names_the_topic(object timestamp, string format, string topic)
    {
        var router = Create<MessageTimestampRouterTransform>("message.timestamp.keys=absent,at", $"message.timestamp.format={format}");

        Assert.Equal(topic, router.Apply(Record(null) with { Value = new(null, new ConnectMap { ["at"] = timestamp }) }).Topic);
    }

    [Fact]
    public void A_date_from_change_data_capture_names_the_topic_and_other_text_is_an_error()
    {
        Assert.Equal("orders-1970.01.03", Create<MessageTimestampRouterTransform>("message.timestamp.keys=day").Apply(Record(null)).Topic);
        Assert.Throws<ConnectDataException>(
            () => Create<MessageTimestampRouterTransform>("message.timestamp.keys=shop").Apply(Record("x")));
    }

    private static ConnectRecord Record(string? shop) => new() { Topic = "orders", Value = new ConnectStruct(Order, [shop, 2]) };

    private static T Create<T>(params string[] settings)
        where T : Plugin, new() => PluginHarness.Create<T>(
        settings.Select(setting => setting.Split('=')).ToDictionary(pair => pair[0], string? (pair) => pair[1]));
}
