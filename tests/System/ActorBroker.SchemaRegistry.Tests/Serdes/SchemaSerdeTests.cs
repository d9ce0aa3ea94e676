using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Runtime.Serialization;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Client.Serdes;
using ActorBroker.SchemaRegistry.Tests;
using ActorBroker.Testing;
using Avro.Generic;

namespace ActorBroker.Serdes.Tests;

public sealed class SchemaSerdeTests(RegistryClusters clusters) : SerdeTest(clusters)
{
    [Fact]
    public async Task Avro_resolution_renames_reorders_promotes_drops_and_fills_in()
    {
        var writer = Order(
            Id, Note, """{"name":"gone","type":{"type":"map","values":"float"}}""",
            """{"name":"size","type":{"type":"enum","name":"Size","symbols":["S","XL"]}}""",
            """{"name":"counts","type":{"type":"array","items":["null","int"]}}""");
        var reader = Avro.Schema.Parse("""
            {"type":"record","name":"shop.Purchase","aliases":["Order"],"fields":[
              {"name":"counts","type":{"type":"array","items":["double","null"]}},
              {"name":"size","type":{"type":"enum","name":"Size","symbols":["OTHER","S"],"default":"OTHER"}},
              {"name":"since","type":"string","default":"2020-01-01T00:00:00Z"},
              {"name":"note","type":"bytes"},
              {"name":"number","aliases":["id"],"type":["null","long"],"default":null}]}
            """);
        await SucceedAsync(
            $"produce --topic {Topic} --value-schema-file {Save("a.avsc", writer)}",
            """{"id":7,"note":"hi","gone":{"a":1},"size":"XL","counts":[null,2]}""");

        var serde = new AvroSerde<GenericRecord>(Registry) { ReaderSchema = reader };
        var read = (await serde.DeserializeAsync(Assert.Single(await Kafka.RecordsAsync(Topic))))!;

        Assert.Equal(new object?[] { null, 2.0 }, read["counts"]);
        Assert.Equal("hi"u8.ToArray(), read["note"]);
        Assert.Equal(
            (7L, "OTHER", "2020-01-01T00:00:00Z"), ((long)read["number"], ((GenericEnum)read["size"]).Value, (string)read["since"]));
    }

    [Theory]
    [InlineData("FEFFFFFF0F", "too many items")]
    [InlineData("02FEFFFFFF0F", "but 0 remain")]
    [InlineData("0000", "unexpected data")]
    public async Task A_damaged_Avro_payload_is_rejected_with_its_offset(string hex, string reason)
    {
        var serde = new AvroSerde<GenericRecord>(Registry);
        var schema = Order("""{"name":"tags","type":{"type":"array","items":"string"}}""");
        var valid = await serde.SerializeAsync(Topic, Generic(schema, (object)Array.Empty<string>()));
        byte[] damaged = [.. valid!.Value.Span[..5], .. Convert.FromHexString(hex)];

        Assert.Matches(
            $"offset 9 of {Topic}.*{reason}", await FailAsync(serde.DeserializeAsync(new(new(Topic, 0), 9, 0, null, damaged, [], 0))));
    }

    [Fact]
    public async Task Foreign_bytes_are_rejected_and_null_stays_null()
    {
        var serde = new AvroSerde<string>(Registry);
        var json = await new JsonSchemaSerde<string>(Registry).SerializeAsync(Topic, "text");

        Assert.Contains("no schema id", await FailAsync(serde.DeserializeAsync(Topic, "plain text"u8.ToArray())));
        Assert.Contains("no schema with the id", await FailAsync(serde.DeserializeAsync(Topic, new byte[] { 0, 127, 1, 2, 3, 0 })));
        Assert.Contains("is Json, not Avro", await FailAsync(serde.DeserializeAsync(Topic, json)));
        Assert.Null(await serde.SerializeAsync(Topic, null));
        Assert.Null(await serde.DeserializeAsync(Topic, null));
        Assert.Null(await serde.DeserializeAsync(Topic, default(byte[])));
        Assert.Null(await serde.DeserializeAsync(Topic, default(ReadOnlyMemory<byte>?)));
    }

    [Fact]
    public async Task Every_framing_that_the_broker_accepts_can_be_read()
    {
        var serde = new AvroSerde<string>(Registry);
        var byId = await serde.SerializeAsync(Topic, "x");
        var guid = JsonElement.Parse(await SucceedAsync($"schemas get --subject {Subject} --json")).GetProperty("guid").GetGuid();
        byte[] byGuid = [1, .. guid.ToByteArray(bigEndian: true), .. byId!.Value.Span[5..]];
        var emptyHeader = new ConsumeResult(new(Topic, 0), 0, 0, null, byId, [new("__value_schema_id", Array.Empty<byte>())], 0);

        Assert.Equal("x", await serde.DeserializeAsync(emptyHeader));
        Assert.Equal("x", await serde.DeserializeAsync(Topic, byGuid));
    }

    [Theory]
    [InlineData(JsonIgnoreCondition.Never)]
    [InlineData(JsonIgnoreCondition.WhenWritingNull)]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault)]
    public async Task Nullable_properties_can_be_added_to_a_derived_schema_and_omitted(JsonIgnoreCondition condition)
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = condition };
        var old = await new JsonSchemaSerde<Tally>(Registry) { JsonOptions = options }.SerializeAsync(Topic, new(0));
        var (serde, value) = (new JsonSchemaSerde<NamedTally>(Registry) { JsonOptions = options }, new NamedTally(0, null, null));

        Assert.Equal(value, await serde.DeserializeAsync(Topic, await serde.SerializeAsync(Topic, value)));
        Assert.Equal(value, await serde.DeserializeAsync(Topic, old));
    }

    [Fact]
    public async Task Every_double_is_validated()
    {
        var serde = new JsonSchemaSerde<double[]>(Registry) { Schema = new(SchemaType.Json, """{"items":{"minimum":0}}""") };

        Assert.NotNull(await serde.SerializeAsync(Topic, [double.Epsilon, 1e300]));
        Assert.Contains("should be at least 0", await FailAsync(serde.SerializeAsync(Topic, [1, -1e-300])));
    }

    [Fact]
    public async Task A_failed_lookup_is_repeated_and_a_successful_one_is_cached()
    {
        var serde = new AvroSerde<int>(Registry, new() { IsKey = true, AutoRegisterSchemas = false, NormalizeSchemas = true });
        var missing = await Assert.ThrowsAsync<SchemaRegistryException>(() => serde.SerializeAsync(Topic, 1).AsTask());
        await Registry.RegisterAsync($"{Topic}-key", new(SchemaType.Avro, "\"int\""));

        Assert.Equal(40401, missing.ErrorCode);
        Assert.Equal(1, await serde.DeserializeAsync(Topic, await serde.SerializeAsync(Topic, 1)));
        Registry.Dispose();
        Assert.Equal(2, await serde.DeserializeAsync(Topic, await serde.SerializeAsync(Topic, 2)));
    }

    [Fact]
    public async Task The_latest_version_is_refreshed_and_values_are_converted_to_it()
    {
        var serde = new AvroSerde<GenericRecord>(
            Registry,
            new() { UseLatestVersion = true, LatestVersionRefreshMs = 20, SubjectNameStrategy = SubjectNameStrategy.TopicRecord });
        await Registry.RegisterAsync($"{Topic}-shop.Order", new(SchemaType.Avro, Order(Id)));
        Assert.Equal(Generic(Order(Id), 1), await RoundTripAsync());

        await Registry.RegisterAsync($"{Topic}-shop.Order", new(SchemaType.Avro, Order(Note, Id)));

        await Eventually.Holds(async () => Generic(Order(Note, Id), "none", 1).Equals(await RoundTripAsync()));

        async Task<GenericRecord?> RoundTripAsync() =>
            await serde.DeserializeAsync(Topic, await serde.SerializeAsync(Topic, Generic(Order(Id), 1)));
    }

    [Fact]
    public async Task A_schema_with_an_encryption_rule_is_not_written_in_plain_text()
    {
        using var http = new HttpClient();
        var ruleSet = new { domainRules = new[] { new { name = "pii", kind = "TRANSFORM", mode = "WRITEREAD", type = "ENCRYPT" } } };
        await http.PostAsJsonAsync($"{Kafka.SchemaRegistryUrl}/subjects/{Subject}/versions", new { schema = "\"string\"", ruleSet });

        Assert.Contains(
            "rules", await FailAsync(new AvroSerde<string>(Registry, new() { UseLatestVersion = true }).SerializeAsync(Topic, "")));
    }

    [Fact]
    public async Task Protobuf_imports_become_references()
    {
        var invoice = new Invoice { Total = new() { Cents = 5 }, Due = new() { Seconds = 1 } };
        var bytes = await new ProtobufSerde<Invoice>(Registry).SerializeAsync(Topic, invoice);
        var latest = new ProtobufSerde<Invoice>(Registry, new() { UseLatestVersion = true });

        Assert.Equal("000A02080512020801", Convert.ToHexString(bytes!.Value.Span[5..]));
        Assert.Equal([new("common/money.proto", "common/money.proto", 1)], (await Registry.GetVersionAsync(Subject, 1)).Schema.References);
        Assert.Equal(bytes.Value.ToArray(), (await latest.SerializeAsync(Topic, invoice))?.ToArray());
        Assert.Equal(invoice, await latest.DeserializeAsync(Topic, bytes));
        Assert.Contains("is billing.Invoice", await FailAsync(new ProtobufSerde<Money>(Registry).DeserializeAsync(Topic, bytes)));
    }

    [Fact]
    public async Task A_nested_Protobuf_message_is_read_whether_or_not_its_index_counts_map_entries()
    {
        var serde = new ProtobufSerde<Refund.Types.Line>(Registry);
        var described = (await serde.SerializeAsync($"{Topic}2", new() { Count = 3 }))!.Value.ToArray();
        await Registry.RegisterAsync(Subject, new(SchemaType.Protobuf, """
            syntax = "proto3";
            package billing;
            message Invoice {}
            message Refund { map<string, string> tags = 1; message Line { int32 count = 1; } }
            """));
        var latest = new ProtobufSerde<Refund.Types.Line>(Registry, new() { UseLatestVersion = true });
        var bytes = (await latest.SerializeAsync(Topic, new() { Count = 3 }))!.Value.ToArray();

        Assert.Equal("0402020803", Convert.ToHexString(described[5..]));
        Assert.Equal(3, (await serde.DeserializeAsync(Topic, described))?.Count);
        Assert.Equal("0402000803", Convert.ToHexString(bytes[5..]));
        Assert.Equal(3, (await serde.DeserializeAsync(Topic, bytes))?.Count);
        bytes[7] = 2;
        Assert.Equal(3, (await serde.DeserializeAsync(Topic, bytes))?.Count);
    }

    [Fact]
    public async Task A_derived_Json_schema_covers_recursive_types_and_validates()
    {
        var serde = new JsonSchemaSerde<Tree>(Registry) { JsonOptions = new(JsonSerializerDefaults.Web) };
        var tree = new Tree("root", [new("leaf", [])], new("next", []));

        Assert.Equivalent(tree, await serde.DeserializeAsync(Topic, await serde.SerializeAsync(Topic, tree)));
        Assert.Contains("/name", await FailAsync(serde.SerializeAsync(Topic, new(null!, []))));
        Assert.NotNull(
            await new JsonSchemaSerde<Tree>(Registry) { ValidateOnSerialize = false }.SerializeAsync($"{Topic}2", new(null!, [])));
    }

    [Fact]
    public async Task The_client_fails_over_and_explains_a_wrong_url()
    {
        using var closed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        using var both = new SchemaRegistryClient($"http://{closed.LocalEndPoint}, {Kafka.SchemaRegistryUrl}/");
        using var down = new SchemaRegistryClient(
            new SchemaRegistryClientOptions { Url = $"http://a:secret@{closed.LocalEndPoint}", MaxRetries = 0 });
        using var console = new SchemaRegistryClient($"{Kafka.Nodes[0].HttpAddress}");

        Assert.Equal(CompatibilityLevel.Backward, await both.GetCompatibilityAsync(null));
        Assert.DoesNotContain("secret", (await Assert.ThrowsAsync<SchemaRegistryException>(() => down.ListSubjectsAsync())).Message);
        Assert.Contains("/registry", (await Assert.ThrowsAsync<SchemaRegistryException>(() => console.ListSubjectsAsync())).Message);
    }

    [Fact]
    public async Task The_client_and_the_command_line_trust_a_private_certificate()
    {
        await using var kafka = await TestKafka.StartAsync(static options => (options.Http, options.Tls) = (true, true));
        var options = new SchemaRegistryClientOptions { Url = kafka.SchemaRegistryUrl, Tls = new ClientTls(), MaxRetries = 0 };
        using var untrusting = new SchemaRegistryClient(options);
        var trust = $"schema.registry.ssl.truststore.location={Save("ca.pem", kafka.CertificatePem!)}";

        Assert.Contains("trust store", (await Assert.ThrowsAsync<SchemaRegistryException>(() => untrusting.ListSubjectsAsync())).Message);
        Assert.Equal("[]", await SucceedAsync($"schemas list --json --command-property {trust}", cluster: kafka));
    }

    private static async Task<string> FailAsync<T>(ValueTask<T> call) =>
        (await Assert.ThrowsAsync<SerializationException>(call.AsTask)).Message;

    public sealed record Tally(int Count);

    public sealed record NamedTally(int Count, string? Name, int? Limit);

    public sealed record Tree(string Name, List<Tree> Children, Tree? Next = null);
}
