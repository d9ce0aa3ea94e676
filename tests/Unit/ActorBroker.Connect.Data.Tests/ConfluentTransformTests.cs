using ActorBroker.Connect.Data.Transforms;
using ActorBroker.Connect.Serdes.Filtering;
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

    [Theory]
    [InlineData("$[?(@.total < 42)]", true)]
    [InlineData("$[?(@.total >= 42 || @.name == 'it\\'s @ $')]", false)]
    [InlineData("$[?(@.name =~ /.*stout/i && !(@.name =~ /Dry/))]", true)]
    [InlineData("$[?(@['name'] in ['Ale', 'Dry Stout'])]", true)]
    [InlineData("$.shop[?(@.city != \"Oslo\")]", false)]
    [InlineData("$.lines[?(@.n == 2)]", true)]
    [InlineData("$[?(@.absent)]", false)]
    [InlineData("$[?(@.absent > 1)]", null)]
    [InlineData("$[?(@.empty != 1)]", null)]
    [InlineData("$.absent[?(@.n == 2)]", null)]
    public void A_condition_keeps_or_drops_a_record(string condition, bool? matches)
    {
        var json = """{"total":7.5,"name":"Dry Stout","empty":null,"shop":{"city":"Oslo"},"lines":[{"n":1},{"n":2}]}"""u8.ToArray();
        var record = Record(null) with { Value = new(null, new ConnectJsonReader().Payload(json, null)) };

        Assert.Equal(matches ?? true, IsKept("include", "include"));
        Assert.Equal(!matches ?? false, IsKept("exclude", "exclude"));
        Assert.Equal(matches is null, Xunit.Record.Exception(() => IsKept("include", "fail")) is ConnectDataException);

        bool IsKept(string type, string onMissing) =>
            Create<ConditionFilterValue>($"filter.condition={condition}", $"filter.type={type}", $"missing.or.null.behavior={onMissing}")
                .Apply(record) is not null;
    }

    [Theory]
    [InlineData("$.total")]
    [InlineData("$[?(@.tags subsetof ['a'])]")]
    [InlineData("$[?(@.total > $.limit)]")]
    [InlineData("$[?(@.name =~ /(/)]")]
    public void A_condition_that_cannot_be_evaluated_is_rejected(string condition) =>
        Assert.Throws<PluginSettingsException>(() => Create<ConditionFilterValue>($"filter.condition={condition}", "filter.type=include"));

    [Fact]
    public void The_current_time_is_added_or_replaces_a_field()
    {
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        var result = (ConnectStruct)Create<TimestampNowFieldValue>("fields=shop,seen").Apply(Record("north")).Value.Value!;

        Assert.Equal(["day", "shop", "seen"], result.Schema.Fields.Select(static field => field.Name));
        Assert.Equal((2, result["seen"]), (result["day"], result["shop"]));
        Assert.True(((ConnectInstant)result["seen"]!).Milliseconds >= before);
    }

    [Fact]
    public void The_timestamp_comes_from_a_field_in_its_own_unit()
    {
        var record = Record("north") with { Key = new(null, new ConnectMap { ["at"] = 5L }) };

        Assert.Equal(2 * 86_400_000, Create<ExtractTimestampValue>("field.name=day").Apply(record).Timestamp);
        Assert.Equal(5, Create<ExtractTimestampKey>("field.name=at").Apply(record).Timestamp);
        Assert.Throws<ConnectDataException>(() => Create<ExtractTimestampValue>("field.name=shop").Apply(record));
    }

    [Theory]
    [InlineData("UPPER_UNDERSCORE", "ORDER_LINES", "LOWER_CAMEL", "orderLines")]
    [InlineData("UPPER_CAMEL", "OrderLines", "LOWER_HYPHEN", "order-lines")]
    [InlineData("LOWER_HYPHEN", "order-lines", "UPPER_UNDERSCORE", "ORDER_LINES")]
    public void The_topic_changes_its_case(string from, string topic, string to, string expected) => Assert.Equal(
        expected, Create<ChangeTopicCaseTransform>($"from={from}", $"to={to}").Apply(Record(null) with { Topic = topic }).Topic);

    private static ConnectRecord Record(string? shop) => new() { Topic = "orders", Value = new ConnectStruct(Order, [shop, 2]) };

    private static T Create<T>(params string[] settings)
        where T : Plugin, new() => PluginHarness.Create<T>(
        settings.Select(setting => setting.Split('=', 2)).ToDictionary(pair => pair[0], string? (pair) => pair[1]));
}
