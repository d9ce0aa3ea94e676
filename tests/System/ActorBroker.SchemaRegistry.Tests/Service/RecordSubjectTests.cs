using ActorBroker.Client;
using static ActorBroker.SchemaRegistry.Tests.Service.RegistryScript;
using SchemaValidation = ActorBroker.Model.Configs.SchemaValidation;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>How a topic's settings and ACLs apply to its subjects.</summary>
[Collection(nameof(RegistryClusters))]
public sealed class RecordSubjectTests(RegistryClusters clusters)
{
    [Theory]
    [InlineData(SchemaValidation.ValueStrategySetting, "wages", "hr.Slip")]
    [InlineData(SchemaValidation.KeyStrategySetting, "wages-by-day", "a-title")]
    public async Task A_reader_of_the_topic_reads_the_schemas_of_its_records(string setting, string topic, string name)
    {
        var (admin, reader) = (In(topic, "admin"), In(topic, "reader"));
        await CreateAsync(topic, (setting, SchemaValidation.TopicRecordNameStrategy));
        await CreateAsync($"{topic}-secret");
        await GrantAsync(new(new(AclResourceType.Topic, topic), "User:reader", AclOperation.Read));
        await admin.RegisterAsync($"{topic}-{name}", Body("'int'"), "{'id':1}");
        await admin.RegisterAsync($"{topic}-secret-{name}", Body("'long'"), "{'id':2}");
        await admin.RegisterAsync($"granted-{name}", Body("'bytes'"), "{'id':3}");

        await reader.ExpectAsync("GET /schemas/ids/1/schema", "'int'");
        await reader.FailsAsync(40301, "GET /schemas/ids/2");
        await reader.FailsAsync(40301, "GET /schemas/ids/3");
        await reader.FailsAsync(40301, $"DELETE /subjects/{topic}-{name}");
    }

    [Theory]
    [InlineData("payroll", SchemaValidation.TopicRecordNameStrategy, "Slip")]
    [InlineData("payday", SchemaValidation.TopicRecordNameStrategy, "hr-slip")]
    [InlineData("paybook", SchemaValidation.TopicNameStrategy, "hr.Slip")]
    public async Task A_denial_on_the_topic_protects_the_schemas_of_its_records(string topic, string strategy, string name)
    {
        var writer = In(topic, "writer");
        await CreateAsync(topic, (SchemaValidation.ValueStrategySetting, strategy));
        await CreateAsync($"{topic}-hr");
        await GrantAsync(new(new(AclResourceType.Topic, $"{topic}-", AclPatternType.Prefixed), "User:writer", AclOperation.All));
        await writer.RegisterAsync($"{topic}-{name}", Body("'int'"));

        await GrantAsync(new(new(AclResourceType.Topic, topic), "User:writer", AclOperation.All, Permission: AclPermission.Deny));

        await writer.FailsAsync(40301, $"DELETE /subjects/{topic}-{name}");
        await writer.FailsAsync(40301, $"PUT /config/{topic}-{name}", "{}");
        await writer.FailsAsync(40301, "GET /schemas/ids/1");
    }

    [Fact]
    public async Task An_id_is_found_in_the_context_of_its_topic()
    {
        var root = new RegistryScript(clusters.Secured, "admin");
        await CreateAsync("tills", (SchemaValidation.ValueSetting, "true"), (SchemaValidation.ContextSetting, ".tills"));
        await root.RegisterAsync("tills-key", Body("'int'"));
        await In("tills", "admin").RegisterAsync("Sale", Body(Record("Sale")), "{'id':1}");

        await root.ExpectAsync("GET /schemas/ids/1?subject=tills-value", "{'subject':':.tills:Sale'}");
    }

    private RegistryScript In(string context, string user) => InContext(clusters.Secured, context, user);

    private async Task CreateAsync(string topic, params (string Name, string Value)[] settings)
    {
        var configs = settings.ToDictionary(static one => one.Name, static one => (string?)one.Value);
        (await clusters.Secured.Admin.CreateTopicsAsync([new NewTopic(topic, 1) { Configs = configs }]))[0].ThrowIfFailed();
        await clusters.Secured.SettleAsync();
    }

    private async Task GrantAsync(AclBinding acl)
    {
        await clusters.Secured.Admin.Acls.CreateAsync([acl]);
        await clusters.Secured.SettleAsync();
    }
}
