using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.MongoDb;
using ActorBroker.Connectors.MongoDb.Bson;
using ActorBroker.Connectors.MongoDb.Source;
using ActorBroker.Connectors.MongoDb.Transforms;
using MongoDB.Bson;

namespace ActorBroker.Connectors.Tests.MongoDb;

/// <summary>The JSON, the transforms and the settings, which need no server.</summary>
public sealed class MongoFormatTests
{
    [Theory]
    [InlineData("NumberLong(12)", """{"$numberLong": "12"}""", "12")]
    [InlineData("[3.0, 2e7, 0.0005, NaN]", "[3.0,2.0E7,5.0E-4,NaN]", """[3.0, 2.0E7, 5.0E-4, {"$numberDouble": "NaN"}]""")]
    [InlineData("{$date: 1200}", """{"$date": 1200}""", """{"$date": "1970-01-01T00:00:01.2Z"}""")]
    [InlineData("HexData(171, 'ff')", """{"$binary": "/w==","$type": "AB"}""", """{"$binary": {"base64": "/w==", "subType": "AB"}}""")]
    [InlineData("'ß\\u02b0\\u20c0\\t\\ud83c\\udf31'", "\"ß\\u02b0\\u20c0\\t\\ud83c\\udf31\"", "\"ß\\u02b0\\u20c0\\t\\ud83c\\udf31\"")]
    [InlineData("[0.001, 9999999.5, -0.0, 4.9e-324]", "[0.001,9999999.5,-0.0,4.9E-324]", "[0.001, 9999999.5, -0.0, 4.9E-324]")]
    [InlineData("{$date: -3}", """{"$date": -3}""", """{"$date": {"$numberLong": "-3"}}""")]
    [InlineData("/q/mi", """{"$regex": "q","$options": "im"}""", """{"$regularExpression": {"pattern": "q", "options": "im"}}""")]
    [InlineData("Timestamp(6, 2)", """{"$timestamp": {"t": 6,"i": 2}}""", """{"$timestamp": {"t": 6, "i": 2}}""")]
    [InlineData("[NumberDecimal('2E+2'), null]", """[{"$numberDecimal": "2E+2"},null]""", """[{"$numberDecimal": "2E+2"}, null]""")]
    [InlineData("{$code: 'g', $scope: {n: 1}}", """{"$code": "g","$scope": {"n": 1}}""", """{"$code": "g", "$scope": {"n": 1}}""")]
    [InlineData("[undefined, {$maxKey: 1}]", """[{"$undefined": true},{"$maxKey": 1}]""", """[{"$undefined": true}, {"$maxKey": 1}]""")]
    [InlineData("""[{"$numberDouble": "-0.0"}, "\", -0.0,", -0.05]""", """[-0.0,"\", -0.0,",-0.05]""", """[-0.0, "\", -0.0,", -0.05]""")]
    public void Values_have_the_Java_drivers_form(string value, string inDocument, string inUpdate)
    {
        var bytes = BsonCodec.Encode(BsonCodec.Parse($"{{v: {value}}}", "The value"));
        Assert.Equal(bytes, BsonCodec.Encode(BsonCodec.Decode(bytes, "The value")));
        var element = new RawDocument(bytes)["v"u8];
        Assert.Equal(inDocument, new ExtendedJsonWriter(JsonDialect.Document).Write(element));
        Assert.Equal(inUpdate, new ExtendedJsonWriter(JsonDialect.Update).Write(element));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void A_repeated_name_keeps_its_last_value_and_invalid_text_is_replaced(int otherFields)
    {
        static RawElement Text(string name, byte letter) =>
            new(BsonType.String, System.Text.Encoding.UTF8.GetBytes(name), new byte[] { 2, 0, 0, 0, letter, 0 });
        var document =
            RawDocument.Of([Text("a", 65), .. Enumerable.Range(0, otherFields).Select(static i => Text($"f{i}", 66)), Text("a", 0xFE)]);
        var json = new ExtendedJsonWriter(JsonDialect.Document).Write(document)!;
        Assert.StartsWith("{\"a\": \"\uFFFD\"", json);
        Assert.Equal(otherFields + 1, BsonDocument.Parse(json).ElementCount);
    }

    [Fact]
    public void Unwrapping_infers_what_Debezium_cannot()
    {
        var change = Change("{n: [1, null], d: [{a: {x: 1}}, {a: {y: 2}}], m: [[1], []], min: {$minKey: 1}, s: {$symbol: 's'}, "
            + "f: {$code: 'g', $scope: {n: 1}}}");
        var row = (ConnectStruct)PluginHarness.Create<ExtractNewDocumentState>([]).Apply(change)!.Value.Value!;
        Assert.Equal(new object?[] { 1, null }, (object?[])row["n"]!);
        Assert.Equal(2, ((ConnectStruct)((ConnectStruct)((object?[])row["d"]!)[1]!)["a"]!)["y"]);
        Assert.Empty((object?[])((object?[])row["m"]!)[1]!);
        Assert.Equal("MinKey s g", $"{row["min"]} {row["s"]} {((ConnectStruct)row["f"]!)["code"]}");
    }

    [Fact]
    public void An_array_of_mixed_types_names_the_setting_that_helps()
    {
        var unwrap = PluginHarness.Create<ExtractNewDocumentState>([]);
        Assert.Contains("array.encoding", Assert.Throws<ConnectDataException>(() => unwrap.Apply(Change("{a: [1, 'b']}"))).Message);
    }

    [Fact]
    public void The_outbox_router_accepts_a_date_and_ignores_other_fields()
    {
        var router = PluginHarness.Create<MongoEventRouter>(new() { ["collection.field.event.timestamp"] = "at" });
        var routed =
            router.Apply(Change("{_id: 1, aggregatetype: 'cart', aggregateid: 'k', at: {$date: 77}, payload: {a: 'b'}, x: [1, 'y']}"))!;
        Assert.Equal("outbox.event.cart 77 {\n  \"a\": \"b\"\n}", $"{routed.Topic} {routed.Timestamp} {routed.Value.Value}");
    }

    [Fact]
    public void The_outbox_router_takes_its_fields_from_the_settings()
    {
        var router = PluginHarness.Create<MongoEventRouter>(new()
        {
            ["route.by.field"] = "stream", ["route.topic.replacement"] = "to.${routedByValue}", ["collection.field.event.key"] = "who",
            ["collection.field.event.payload"] = "data", ["collection.expand.json.payload"] = "true",
            ["collection.fields.additional.placement"] = "verb:header:action,zone:envelope",
        });
        var routed = router.Apply(Change("{_id: 1, stream: 'bikes', who: 'k', verb: 'lent', zone: 'north', data: {gears: 7}}"))!;
        var value = (ConnectStruct)routed.Value.Value!;
        Assert.Equal(
            "to.bikes k id,action north 7",
            $"{routed.Topic} {routed.Key.Value} {string.Join(',', routed.Headers.Select(static header => header.Name))} {value["zone"]} "
            + ((ConnectStruct)value["payload"]!)["gears"]);
    }

    [Fact]
    public void Unwrapping_flattens_documents_and_arrays()
    {
        var unwrap = PluginHarness.Create<ExtractNewDocumentState>(new() { ["flatten.struct"] = "true", ["array.encoding"] = "document" });
        var row = (ConnectStruct)unwrap.Apply(Change("{_id: 1, wheel: {rim: {mm: 622}}, parts: ['bell', 2]}"))!.Value.Value!;
        Assert.Equal(
            "_id=1 wheel_rim_mm=622 parts__0=bell parts__1=2",
            string.Join(' ', row.Schema.Fields.Select(field => $"{field.Name}={row[field.Name]}")));
    }

    [Fact]
    public void Unwrapping_turns_a_delete_into_a_tombstone_or_rewrites_it()
    {
        var delete = Change(null, "d");
        Assert.Null(PluginHarness.Create<ExtractNewDocumentState>([]).Apply(delete)!.Value.Value);
        var rewrite = PluginHarness.Create<ExtractNewDocumentState>(new()
        {
            ["delete.tombstone.handling.mode"] = "rewrite", ["delete.tombstone.handling.mode.rewrite-with-id"] = "true",
            ["add.fields"] = "op",
        });
        Assert.Equal(new object?[] { true, 1, "d" }, ((ConnectStruct)rewrite.Apply(delete)!.Value.Value!).Values.ToArray());
    }

    [Theory]
    [InlineData(@"shop.orders_\d+.card", "orders_12", true)]
    [InlineData("(shop|mall).(Orders|carts).card", "orders", true)]
    [InlineData(@"shop.orders_\d+.card", "orders_x", false)]
    [InlineData("shop.a(.card", "a(", true)]
    [InlineData("shop.a(.card", "b", false)]
    public void A_field_rule_names_its_collections_with_patterns(string entry, string collection, bool applies) =>
        Assert.Equal(applies, Assert.Single(FieldRule.Parse([entry], [])).Bind(new("shop", collection)) is not null);

    [Theory]
    [InlineData("field.projection.list", "pin", "value.projection.list")]
    [InlineData("field.renamer.regex", "[]", "field.renamer.regexp")]
    [InlineData("value.projection.list", "pin", "post.processor.chain")]
    [InlineData("field.renamer.mapping", "[{oldName: 'value.a', newName: 'b'}]", "post.processor.chain")]
    [InlineData("connection.uri", "mongodb://127.0.0.1/?tlsAllowInvalidCertificates=true", "tlsAllowInvalidCertificates")]
    public void A_sink_setting_without_effect_gets_a_warning(string setting, string value, string advice)
    {
        List<PluginSettingError> warnings = [];
        PluginHarness.Create<MongoSinkConnector>(
            new() { ["connection.uri"] = "mongodb://127.0.0.1", ["database"] = "d", [setting] = value },
            new() { OnSettingWarning = warnings.Add });
        Assert.Contains(advice, Assert.Single(warnings).Message);
    }

    [Fact]
    public void The_sink_skips_aborted_records() => Assert.True(
        PluginHarness.Create<MongoSinkConnector>(new() { ["connection.uri"] = "mongodb://127.0.0.1", ["database"] = "d" }).ReadsCommitted);

    [Fact]
    public void The_offset_of_an_unfinished_snapshot_keeps_its_format()
    {
        var stored = new Dictionary<string, object?>
        {
            ["sec"] = -1L, ["ord"] = -1L, ["resume_token"] = "EwAAAAJfZGF0YQADAAAAODIAAA==", ["initsync"] = true,
            ["snapshot_collection"] = "orders shop", ["snapshot_last_key"] = "DgAAABBfaWQABwAAAAA=",
            ["snapshot_max_key"] = "DgAAABBfaWQACQAAAAA=", ["signal_offset"] = 3L,
        };
        var offset = MongoOffset.Parse(stored);
        Assert.Equal((new MongoName("shop", "orders").SortKey, 7, 9),
            (offset.SnapshotCollection, offset.SnapshotKey.Number, offset.SnapshotMaxKey.Number));
        Assert.Equal(stored, offset.ToStored());
    }

    // Only the settings are checked: nothing connects.
    [Theory]
    [InlineData("mongodb://127.0.0.1/?authMechanism=MONGODB-AWS", "not supported")]
    [InlineData("mongodb://127.0.0.1/?authMechanism=MONGODB-OIDC&authMechanismProperties=ENVIRONMENT:k8s", "allow-ambient-credentials")]
    [InlineData("mongodb://user:hunter2@127.0.0.1:port", "Expected a connection string")]
    public void A_connection_string_is_rejected_without_its_password(string uri, string reason)
    {
        var error = Assert.Throws<PluginSettingsException>(
            () => PluginHarness.Create<MongoSinkConnector>(new() { ["connection.uri"] = uri, ["database"] = "d" }));
        Assert.Contains(reason, error.Message);
        Assert.DoesNotContain("hunter2", error.Message);
    }

    [Fact]
    public async Task A_file_in_the_connection_string_obeys_the_path_policy()
    {
        var context = new PluginContext { PathResolver = static _ => throw new UnauthorizedAccessException("outside the allowed paths") };
        var settings =
            new Dictionary<string, string?> { ["connection.uri"] = "mongodb://127.0.0.1/?tls=true&tlsCAFile=ca.pem", ["database"] = "d" };
        await using var sink = PluginHarness.Create<MongoSinkConnector>(settings, context);
        var error = await Assert.ThrowsAsync<PluginSettingsException>(() => sink.ValidateAsync(default));
        Assert.Contains("outside the allowed paths", error.Message);
    }

    [Fact]
    public void The_old_names_of_the_filters_take_effect()
    {
        var source = PluginHarness.Create<MongoCdcConnector>(
            new() { ["mongodb.hosts"] = "rs/127.0.0.1:1", ["mongodb.name"] = "p", ["collection.whitelist"] = "a.b" });
        var filter = new CollectionFilter(source.Options);
        Assert.True(filter.Captures(new("a", "b")));
        Assert.False(filter.Captures(new("a", "secrets")));
    }

    private static ConnectRecord Change(string? after, string operation = "c") => new()
    {
        Topic = "p.d.c",
        Key = new ConnectStruct(MongoSchemas.Key("p.d.c.Key"), ["1"]),
        Value = new ConnectStruct(MongoSchemas.Value("p.d.c.Envelope"), [null, after, null, null, operation, 1L, null]),
    };
}
