using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Outbox;
using static ActorBroker.Connectors.Tests.Debezium.ChangeEvents;

namespace ActorBroker.Connectors.Tests.Debezium;

public sealed class OutboxEventRouterTests
{
    private const string Topic = "depot.public.outbox";
    private const string Expand = "table.expand.json.payload=true";
    private const string TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    private static readonly ConnectSchema Text = ConnectSchema.String.Optional();

    [Theory]
    [InlineData("c")]
    [InlineData("r")]
    public void A_new_row_becomes_an_event(string operation)
    {
        var record = Create<OutboxEventRouter>().Apply(Change(Topic, operation, null, Event("""{"kg": 3}""")))!;

        Assert.Equal(("outbox.event.parcel", "p-9", """{"kg": 3}"""), (record.Topic, record.Key.Value, record.Value.Value));
        Assert.Equal((CapturedMs, "id=17"), (record.Timestamp, Headers(record)));
    }

    [Fact]
    public void Deletes_updates_and_tombstones_are_dropped_and_other_records_pass()
    {
        var (router, heartbeat) = (Create<OutboxEventRouter>(), new ConnectRecord { Topic = "beat", Value = Row("Heartbeat") });

        Assert.Null(router.Apply(Change(Topic, "d", Event("x"), null)));
        Assert.Null(router.Apply(Change(Topic, "u", null, Event("x"))));
        Assert.Null(router.Apply(new() { Topic = Topic }));
        Assert.Same(heartbeat, router.Apply(heartbeat));
    }

    [Theory]
    [InlineData("table.op.invalid.behavior=fatal")]
    [InlineData("debezium.op.invalid.behavior=fatal")]
    public void An_update_can_be_fatal(string settings) =>
        Assert.Throws<ConnectDataException>(() => Create<OutboxEventRouter>(settings).Apply(Change(Topic, "u", null, Event("x"))));

    [Fact]
    public void Additional_columns_go_to_headers_the_envelope_and_the_partition()
    {
        var record = Route(
            "table.fields.additional.placement=type:header:kind,type:envelope,n:partition table.field.event.schema.version=n",
            Event("x", ("n", ConnectSchema.Int32, 2)));

        Assert.Equal(
            ("id=17 kind=Weighed", """{"payload":"x","type":"Weighed"}""", 2), (Headers(record), JsonOf(record.Value), record.Partition));
        Assert.Equal((Topic + ".parcel.Value", 2), (record.Value.Schema!.Name, record.Value.Schema.Version));
    }

    [Theory]
    [InlineData("table.field.additional.missing=ignore")]
    [InlineData("table.fields.additional.error.on.missing=false")]
    public void A_missing_additional_column_can_be_tolerated(string setting) =>
        Assert.Equal("id=17", Headers(Route("table.fields.additional.placement=tenant:header " + setting, Event("x"))));

    [Theory]
    [InlineData("table.fields.additional.placement", "tenant:header")]
    [InlineData("table.field.event.id", "tenant")]
    [InlineData("table.field.event.key", "tenant")]
    [InlineData("route.by.field", "tenant")]
    public void The_error_for_a_missing_column_names_the_setting_and_the_columns(string setting, string value) => Assert.Contains(
        $"no column 'tenant'. Set {setting} to one of: id, aggregatetype",
        Assert.Throws<ConnectDataException>(() => Route($"{setting}={value}", Event("x"))).Message);

    [Theory]
    [InlineData("type")]
    [InlineData("type:footer")]
    [InlineData("type:envelope:payload")]
    public void An_invalid_placement_is_rejected(string placement) =>
        Assert.Throws<PluginSettingsException>(() => Create<OutboxEventRouter>("table.fields.additional.placement=" + placement));

    [Theory]
    [InlineData("route.by.field=type route.topic.regex=(W).* route.topic.replacement=events-$1", "events-W", "p-9")]
    [InlineData("route.topic.regex=letter", "parcel", "p-9")]
    [InlineData("table.field.event.payload.id=type", "outbox.event.parcel", "Weighed")]
    [InlineData("table.field.event.payload.id=type table.field.event.key=aggregatetype", "outbox.event.parcel", "parcel")]
    public void Settings_select_the_topic_and_the_key(string settings, string topic, string key)
    {
        var record = Route(settings, Event("x"));

        Assert.Equal((topic, key), (record.Topic, record.Key.Value));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(" \n")]
    public void An_empty_payload_becomes_a_tombstone_on_request(string? payload)
    {
        Assert.Equal(default, Route("route.tombstone.on.empty.payload=true " + Expand, Event(payload)).Value);
        Assert.Equal(new(Text, payload), Route("", Event(payload)).Value);
    }

    [Theory]
    [InlineData("Timestamp", 86_400_123L)]
    [InlineData("MicroTimestamp", 86_400_123_456L)]
    [InlineData("NanoTimestamp", 86_400_123_456_789L)]
    [InlineData("ZonedTimestamp", "1970-01-02T01:00:00.123456+01:00")]
    public void A_column_becomes_the_timestamp(string type, object value)
    {
        var schema = (value is string ? ConnectSchema.String : ConnectSchema.Int64) with { Name = "io.debezium.time." + type };

        Assert.Equal(86_400_123, Route("table.field.event.timestamp=at", Event("x", ("at", schema, value))).Timestamp);
    }

    [Theory]
    [InlineData("", """{"a":1,"b":3000000000,"c":1.50,"d":null,"e":[],"f":{}}""", """{"a":1,"b":3000000000,"c":1.5,"f":{}}""")]
    [InlineData("", """{"l":[{"a":1},{"b":"x"}]}""", """{"l":[{"a":1,"b":null},{"a":null,"b":"x"}]}""")]
    [InlineData("", """{"m":[[1],[2,3]],"o":[null,1]}""", """{"m":[[1],[2,3]],"o":[null,1]}""")]
    [InlineData("", """{"a":1,"b":2,"a":"z"}""", """{"a":"z","b":2}""")]
    [InlineData("table.json.payload.null.behavior=optional_bytes", """{"d":null}""", """{"d":null}""")]
    [InlineData("table.json.payload.empty.array.behavior=optional_string", """{"e":[],"m":[[],[1]]}""", """{"e":[],"m":[[],[1]]}""")]
    [InlineData("field.name.adjustment.mode=avro", """{"my-key":1}""", """{"my_key":1}""")]
    public void A_json_object_is_expanded(string settings, string payload, string expected)
    {
        var value = Route($"{Expand} {settings}", Event(payload)).Value;

        value.Schema!.Validate(value.Value);
        Assert.Equal(("payload", expected), (value.Schema.Name, JsonOf(value)));
    }

    [Theory]
    [InlineData("plain text")]
    [InlineData("[1,2]")]
    [InlineData("""{"a":""")]
    [InlineData("""{"a":["x",1]}""")]
    [InlineData("""{"a":[[],1]}""")]
    [InlineData("""{"a":123456789012345678901234567890}""")]
    [InlineData("""{"":1}""")]
    public void A_payload_without_a_schema_stays_text(string payload) => Assert.Equal(payload, Route(Expand, Event(payload)).Value.Value);

    [Fact]
    public void A_payload_whose_struct_would_be_huge_stays_text()
    {
        var payload = $$"""{"a":[{{string.Join(',', Enumerable.Range(0, 3_000).Select(static n => $$"""{"f{{n}}":1}"""))}}]}""";

        Assert.Equal(payload, Route(Expand, Event(payload)).Value.Value);
    }

    [Theory]
    [InlineData("", $"#comment\ntraceparent={TraceParent}\ntracestate=a\\=b\n", $"id=17 traceparent={TraceParent} tracestate=a=b")]
    [InlineData("", TraceParent, $"id=17 traceparent={TraceParent}")]
    [InlineData("tracing.span.context.format=json", $$"""{"traceparent":"{{TraceParent}}","n":1}""", $"id=17 traceparent={TraceParent}")]
    [InlineData("tracing.span.context.format=json", "[", "id=17")]
    public void The_trace_context_goes_to_the_headers(string settings, string context, string expected) =>
        Assert.Equal(expected, Headers(Route(settings, Event("x", ("tracingspancontext", Text, context)))));

    private static ConnectRecord Route(string settings, ConnectStruct row) =>
        Create<OutboxEventRouter>(settings).Apply(Change(Topic, "c", null, row))!;

    private static ConnectStruct Event(string? payload, params (string, ConnectSchema, object?)[] more) => Row(
        Topic + ".Value",
        [
            ("id", ConnectSchema.Int64, 17L), ("aggregatetype", Text, "parcel"), ("aggregateid", Text, "p-9"), ("type", Text, "Weighed"),
            ("payload", Text, payload), .. more,
        ]);
}
