using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Records;
using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Services.Runtime.State;
using ActorBroker.Testing;
using static ActorBroker.SchemaRegistry.Tests.Service.RegistryScript;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>The topic's format and life cycle. Records are lines of the form <c>key TAB value</c>.</summary>
[Collection(nameof(RegistryClusters))]
public sealed class SchemasTopicTests(RegistryClusters clusters)
{
    private const string Topic = "_schemas";

    /// <summary>Gets records as they were first released. Never edit the file: later releases must read it.</summary>
    private static string[] Fixture =>
        File.ReadAllLines(Path.Combine(Checkout.Root, "tests/System/ActorBroker.SchemaRegistry.Tests/Service/schemas-topic.tsv"));

    [Fact]
    public async Task Only_a_change_creates_the_topic_and_its_format_is_frozen()
    {
        await using var kafka = await StartAsync();
        var api = new RegistryScript(kafka);
        await api.ExpectAsync("GET ", "{}");
        await api.ExpectAsync("POST /", "{}");
        await api.ExpectAsync("GET /subjects", "[]");
        await api.FailsAsync(42201, "POST /subjects/a/versions", Body("{"));
        Assert.Empty(await kafka.Admin.ListTopicsAsync());

        await api.RegisterAsync("a", Body(Record("A")));
        await api.RegisterAsync("b", Body(
            "['A']", "'references':[{'name':'A','subject':'a','version':1}],'metadata':{'properties':{'k':'v'}},"
            + "'ruleSet':{'domainRules':[{'name':'r','type':'CEL'}]}"));
        await api.RegisterAsync(":.x:c", Body("{}", "'schemaType':'JSON'"));
        await api.ExpectAsync("PUT /config", "{'compatibility':'FULL'}", "{}");
        await api.ExpectAsync("PUT /mode/a", "{'mode':'READONLY'}", "{}");
        await api.ExpectAsync("DELETE /subjects/:.x:c", "[1]");
        await api.ExpectAsync("DELETE /subjects/:.x:c?permanent=true", "[1]");

        // Earlier releases and other registries ignore this record.
        var hash = Convert.ToBase64String(Replay(Fixture[..4]).BySubject[0].Guid.ToByteArray(bigEndian: true));
        var deletedId = $"{{'keytype':'NOOP','subject':':.x:__actorbroker_deleted_id_1','magic':0}}\t{{'id':1,'md5':'{hash}'}}";
        string[] expected = [.. Fixture[..^1], deletedId.Replace('\'', '"'), Fixture[^1]];
        Assert.Equal(expected, await ReadAsync(kafka));
    }

    [Fact]
    public async Task A_deleted_id_keeps_its_meaning_after_compaction_and_a_restart()
    {
        await using var kafka = await StartAsync();
        var api = new RegistryScript(kafka);
        await api.RegisterAsync("a", Body("'int'"), "{'id':1}");
        await api.RegisterAsync("b", Body("'long'"), "{'id':2}");
        await api.ExpectAsync("DELETE /subjects/a", "[1]");
        await api.ExpectAsync("DELETE /subjects/b", "[1]");
        await api.ExpectAsync("DELETE /subjects/a?permanent=true", "[1]");
        await api.ExpectAsync("PUT /mode", "{'mode':'IMPORT'}", "{}"); // Purges b.
        var compacted = Replay([.. (await ReadAsync(kafka)).Reverse().DistinctBy(static line => line.Split('\t')[0])
            .Where(static line => line.Contains('\t')).Reverse()]);
        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();

        foreach (var id in (int[])[1, 2])
        {
            var candidate = new SchemaCandidate(compacted, new(), new(".", "c"), new("\"string\"", Id: id), false, false);
            Assert.Throws<RegistryRejection>(() => SchemaRegistration.Decide(candidate, force: false));
            Assert.Contains("permanently", await api.FailsAsync(42205, "POST /subjects/c/versions", Body("'string'", $"'id':{id}")));
        }

        Assert.Equal(2, compacted.MaxIds["."]);
        await api.RegisterAsync("restored", Body("{'type':'int'}", "'id':1"), "{'id':1}");
        await api.ExpectAsync("POST /subjects/c/versions?force=true", Body("'string'", "'id':2"), "{'id':2}");
    }

    [Fact]
    public void The_released_format_opens_after_compaction()
    {
        var state = Replay([.. Fixture.GroupBy(static line => line.Split('\t')[0], static (_, all) => all.Last())]);

        Assert.Empty(state.Skipped);
        Assert.Equal([("a", 1), ("b", 2)], state.BySubject.Select(static version => (version.Subject, version.Id)));
        Assert.Equal("4267f226-d717-d489-f092-48a3f6422033", state.BySubject[1].Guid.ToString());
        Assert.Equal(1, state.MaxIds[".x"]);
        Assert.Equal(("FULL", "READONLY"), (state.ConfigOf(new(".", "a")).CompatibilityLevel, state.ModeOf(new(".", "a"))));
    }

    [Fact]
    public async Task A_foreign_topic_opens_untouched_until_the_first_change()
    {
        await using var kafka = await StartAsync();
        var api = new RegistryScript(kafka);
        const string karapaceKey = "{'subject':'k','version':1,'magic':1,'keytype':'SCHEMA'}";
        string[] lines =
        [
            Line("a", 10, "{'fields': [], 'name': 'n.A', 'type': 'record'}"), "not JSON\t{}", "{'keytype':'NOOP','magic':0}",
            Line("conflict", 10, "'int'"), Line("unparsable", 11, "{"), $"{karapaceKey}\t{Body("'long'", "'id':20,'deleted':true")}",
        ];
        (await kafka.Admin.CreateTopicsAsync([new NewTopic(Topic, 1)]))[0].ThrowIfFailed();
        await using (var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers }))
        {
            foreach (var record in lines.Select(Parse))
            {
                await producer.ProduceAsync(new ProducerRecord(Topic, Key: record.Key.Bytes, Value: record.Value));
            }
        }

        await api.ExpectAsync("GET /subjects?deleted=true", "['a','k','unparsable']");
        await api.RegisterAsync("a", Body(Record("n.A")), "{'id':10,'version':1}");
        Assert.Equal(lines.Length, (await ReadAsync(kafka)).Length);
        Assert.Contains("cleanup.policy=compact", Assert.Single(kafka.Nodes[0].ServiceProblems));

        // Retention removes the first record, which the node then has to write again.
        await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Topic, 0)] = 1 });
        await api.RegisterAsync("other", Body(Record("n.A")), "{'id':10}");
        await api.ExpectAsync("DELETE /subjects/k?permanent=true", "[1]");
        Assert.Contains(karapaceKey.Replace('\'', '"'), await ReadAsync(kafka));
        Assert.Contains("skipped 2 invalid record(s)", Assert.Single(kafka.Nodes[0].ServiceProblems));

        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await api.ExpectAsync("GET /schemas/ids/10/subjects", "['a','other']");
        await api.RegisterAsync("new", Body("'int'"), "{'id':21}");
    }

    [Fact]
    public async Task Ids_continue_after_the_topic_is_deleted_and_the_power_fails()
    {
        await using var kafka = await StartAsync();
        var api = new RegistryScript(kafka);
        await api.RegisterAsync("a", Body("'int'"), "{'id':1}");
        (await kafka.Admin.DeleteTopicsAsync([Topic]))[0].ThrowIfFailed();
        await kafka.SettleAsync();
        await api.ExpectAsync("GET /subjects", "[]");
        Assert.Contains("was deleted", Assert.Single(kafka.Nodes[0].ServiceProblems));

        await api.ExpectAsync("PUT /config/:.__GLOBAL:", "{'compatibility':'FULL'}", "{}");
        await kafka.Nodes[0].KillAsync(losesPower: true);
        await kafka.Nodes[0].StartAsync();

        await api.ExpectAsync("GET /config", "{'compatibilityLevel':'FULL'}");
        await api.RegisterAsync("a", Body("'long'"), "{'id':2,'version':1}");
    }

    [Fact]
    public async Task The_log_accepts_one_append_for_each_offset_and_none_from_another_epoch()
    {
        var topic = await clusters.Single.NewTopicAsync();
        Assert.Empty(await clusters.Single.RecordsAsync(topic));
        var gateway = clusters.Single.Nodes[0].Gateway;
        var partition = gateway.FindStatePartition(topic)!;

        Assert.NotEqual(ConditionalAppendStatus.Committed, await AppendAsync(partition.LeaderEpoch + 1));
        var statuses = await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => AppendAsync(partition.LeaderEpoch)));

        Assert.Equal(49, statuses.Count(static status => status == ConditionalAppendStatus.Rejected));
        Assert.Single(await clusters.Single.RecordsAsync(topic));

        async Task<ConditionalAppendStatus> AppendAsync(int epoch)
        {
            using var batch = new RecordBatchBuilder(new());
            batch.Append(clusters.Single.Now.ToUnixTimeMilliseconds(), default, default);
            return (await gateway.AppendAtAsync(partition.TopicId, epoch, 0, batch.BuildArray())).Status;
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public void A_record_that_lost_a_race_in_Redpanda_is_ignored_at_any_offset(int shift)
    {
        var state = Replay([Raced("a", 1, 0), Raced("lost", 2, 0), Raced("b", 3, 2)], shift);

        Assert.Equal(["a", "b"], state.BySubject.Select(static version => version.Subject));

        static string Raced(string subject, int id, int seq) => Line(subject, id, "'int'").Replace("'magic':1", $"'magic':1,'seq':{seq}");
    }

    [Fact]
    public void Stored_references_that_form_a_cycle_are_an_error()
    {
        var state = Replay([Line("a", 1, "'A'").Replace("'id'", "'references':[{'name':'A','subject':'a','version':1}],'id'")]);

        Assert.Contains("cycle", Assert.Throws<FormatException>(() => new StoredSchemaParser().Parse(state, state.BySubject[0])).Message);
    }

    private static Task<TestKafka> StartAsync() =>
        TestKafka.StartAsync(static options => options.Config("registry.request-timeout", "2m").Http = true);

    private static string Line(string subject, int id, string schema) =>
        $"{{'keytype':'SCHEMA','subject':'{subject}','version':1,'magic':1}}\t{Body(schema, $"'id':{id}")}";

    private static RegistryRecord Parse(string line, int offset)
    {
        var parts = Array.ConvertAll(line.Replace('\'', '"').Split('\t'), Encoding.UTF8.GetBytes);
        return new(new(parts[0]), parts.ElementAtOrDefault(1), offset);
    }

    private static RegistryState Replay(string[] lines, int shift = 0)
    {
        var records = lines.Select((line, index) => RegistryReplay.ToStateRecord(Parse(line, index + shift))).ToList();
        var end = lines.Length + shift;
        return new StateRead<RegistryState>(new(), default, RegistryReplay.Edit).Accept(new(records, end, 0, end, false))!;
    }

    private static async Task<string[]> ReadAsync(TestKafka kafka) =>
        [.. (await kafka.RecordsAsync(Topic)).Select(static one => one.Value is null ? one.KeyText! : $"{one.KeyText}\t{one.ValueText}")];
}
