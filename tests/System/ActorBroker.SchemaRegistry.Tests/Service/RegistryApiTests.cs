using System.Text;
using static ActorBroker.SchemaRegistry.Tests.Service.RegistryScript;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>Each request goes to another of three nodes, so every test also checks that clients read their own writes.</summary>
[Collection(nameof(RegistryClusters))]
public sealed class RegistryApiTests(RegistryClusters clusters)
{
    private const string Post = "POST /subjects/s/versions";

    private static readonly string Int = Body("'int'");
    private static readonly string Long = Body("'long'");
    private static readonly string Text = Body("'string'");

    [Fact]
    public async Task A_schema_has_one_id_and_guid_in_any_spelling()
    {
        var api = In("identity");
        const string guid = "095d71cf-1255-6b9d-5e33-0ad575b3df5d";
        await api.RegisterAsync("s", Body("{ 'type': 'string' }"), $"{{'id':1,'version':1,'guid':'{guid}','subject':null}}");
        await api.RegisterAsync("s", Text, "{'id':1,'version':1}");
        await api.RegisterAsync("a%2Fb%252F", Text, "{'id':1,'version':1}");
        await api.RegisterAsync("s", Body("'bytes'"), "{'id':2,'version':2}");
        await api.ExpectAsync("POST /subjects/s?normalize=False", Text, "{'subject':':.identity:s','version':1}");
        await api.ExpectAsync("GET /subjects", "[':.identity:a/b%2F',':.identity:s']");
        await api.ExpectAsync("GET /subjects/s/versions?offset=1&limit=1", "[2]");
        await api.ExpectAsync("GET /subjects/s/versions/-1/schema", "'bytes'");
        await api.ExpectAsync("GET /schemas/ids/1?subject=&fetchMaxId=True", "{'id':null,'maxId':2}");
        await api.ExpectAsync("GET /schemas/ids/2/versions", "[{'subject':':.identity:s','version':2}]");
        await api.ExpectAsync("GET /schemas?latestOnly=true&subjectPrefix=s", "[{'id':2}]");
        await api.ExpectAsync($"GET /schemas/guids/{guid}", @"{'schema':'\'string\''}");
        Assert.Contains(".identity", (await api.CallAsync($"GET /schemas/guids/{guid}/ids")).Json.ToString());
        await api.FailsAsync(40403, "POST /subjects/s", Int);
        await api.FailsAsync(40401, "POST /subjects/none", Int);
        await api.FailsAsync(40402, "GET /subjects/s/versions/3");
        await api.FailsAsync(42202, "GET /subjects/s/versions/0");
        await api.FailsAsync(40403, "GET /schemas/ids/3");
    }

    [Fact]
    public async Task Key_order_counts_unless_the_schema_is_normalized()
    {
        var api = In("order");
        var (one, other) = ("{'type':'string','a':1,'b':2}", "{'type':'string','b':2,'a':1}");
        await api.RegisterAsync("avro", Body(one), "{'id':1}");
        await api.RegisterAsync("avro", Body(other), "{'id':1}");
        await api.RegisterAsync("avro2", Body(other), "{'id':2}");
        await api.RegisterAsync("s", Body(one, "'schemaType':'JSON'"), "{'id':3}");
        await api.RegisterAsync("s", Body(other, "'schemaType':'JSON'"), "{'id':4}");
        await api.ExpectAsync($"{Post}?normalize=True", Body(one, "'schemaType':'JSON'"), "{'id':5}");
        await api.ExpectAsync("PUT /config/s", "{'normalize':true}", "{'normalize':true}");
        await api.RegisterAsync("s", Body(other, "'schemaType':'JSON'"), "{'id':5}");
    }

    [Fact]
    public async Task Deletion_is_soft_first_and_never_frees_an_id()
    {
        var api = In("deletion");
        await api.RegisterAsync("s", Int);
        await api.RegisterAsync("s", Long);
        await api.ExpectAsync("PUT /config/s", "{'compatibility':'none'}", "{'compatibility':'NONE'}");
        await api.FailsAsync(40407, "DELETE /subjects/s/versions/2?permanent=true");
        await api.ExpectAsync("DELETE /subjects/s/versions/latest", "2");
        await api.FailsAsync(40406, "DELETE /subjects/s/versions/2");
        await api.ExpectAsync("GET /subjects/s/versions?deletedAsNegative=true", "[1,-2]");
        await api.ExpectAsync("GET /subjects/s/versions?deletedOnly=true", "[2]");
        await api.ExpectAsync("GET /schemas/ids/2/schema", "'long'");
        await api.RegisterAsync("s", Long, "{'id':2,'version':3}");
        await api.FailsAsync(40405, "DELETE /subjects/s?permanent=true");
        await api.ExpectAsync("DELETE /subjects/s", "[1,3]");
        await api.FailsAsync(40404, "DELETE /subjects/s");
        await api.ExpectAsync("GET /subjects?deletedOnly=true", "[':.deletion:s']");
        await api.FailsAsync(42211, "DELETE ");
        await api.ExpectAsync("DELETE /subjects/s?permanent=true", "[1,3]");
        await api.FailsAsync(40403, "GET /schemas/ids/2/subjects");
        await api.FailsAsync(40408, "GET /config/s");
        Assert.Equal(204, (await api.CallAsync("DELETE ")).Status);
        await api.ExpectAsync("GET /contexts?contextPrefix=.deletion", "[]");
        await api.RegisterAsync("s", Long, "{'id':3,'version':1}");
    }

    [Fact]
    public async Task A_repeated_look_up_by_id_follows_the_context_the_subject_and_deletions()
    {
        var (api, other) = (InContext(clusters.Single, "cached"), InContext(clusters.Single, "cached2"));
        await api.RegisterAsync("a", Int);
        await api.RegisterAsync("b", Int);
        await other.RegisterAsync("a", Long);
        await api.ExpectAsync("GET /schemas/ids/1", "{'subject':':.cached:a','id':null}");
        await api.ExpectAsync("GET /schemas/ids/1?subject=b", "{'subject':':.cached:b'}");
        await other.ExpectAsync("GET /schemas/ids/1", "{'subject':':.cached2:a'}");
        await api.ExpectAsync("DELETE /subjects/a", "[1]");
        await api.ExpectAsync("GET /schemas/ids/1", "{'subject':':.cached:b'}");
    }

    [Fact]
    public async Task References_resolve_and_block_deletion()
    {
        var api = In("refs");
        var referrer = Body(Record("B", "{'name':'a','type':'A'}"), "'references':[{'name':'A','subject':'a','version':-1}]");
        var inlined = Record("B", $"{{'name':'a','type':{Record("A")}}}");
        await api.FailsAsync(42201, Post, referrer);
        await api.FailsAsync(40401, "GET /subjects/a/versions/1/referencedby");
        await api.RegisterAsync("a", Body(Record("A")));
        await api.RegisterAsync("s", referrer, "{'references':[{'subject':'a','version':1}]}");
        await api.ExpectAsync("GET /schemas/ids/2?referenceFormat=qualified", "{'references':[{'subject':':.refs:a'}]}");
        await api.ExpectAsync("GET /schemas/ids/2/schema?format=resolved", inlined);
        await api.ExpectAsync("POST /subjects/s", Body(inlined), "{'id':2}");
        await api.ExpectAsync("GET /subjects/a/versions/1/referencedby", "[2]");
        await api.FailsAsync(42206, "DELETE /subjects/a");
        await api.ExpectAsync("DELETE /subjects/s", "[1]");
        await api.ExpectAsync("DELETE /subjects/a", "[1]");
        await api.FailsAsync(42206, "DELETE /subjects/a?permanent=true");
        await api.FailsAsync(42201, Post, referrer);
    }

    [Fact]
    public async Task Protobuf_with_references_round_trips_through_its_descriptor()
    {
        var api = In("descriptor");
        const string more = "'schemaType':'PROTOBUF','references':[{'name':'a/b.proto','subject':'a/b.proto','version':1}]";
        await api.RegisterAsync("a%2Fb.proto", Body("syntax='proto3'; message A {}", "'schemaType':'PROTOBUF'"));
        await api.ExpectAsync(
            $"{Post}?normalize=true", Body("syntax='proto3'; import 'a/b.proto'; message B { A a = 1; }", more), "{'id':2}");
        var descriptor = (string)(await api.ExpectAsync("GET /schemas/ids/2?format=serialized", "{}"))["schema"]!;
        Assert.NotEmpty(Convert.FromBase64String(descriptor));
        await api.ExpectAsync($"{Post}?normalize=true", Body(descriptor, more), "{'id':2}");
    }

    [Theory]
    [InlineData("NONE", true, true, true)]
    [InlineData("BACKWARD", true, false, true)]
    [InlineData("FORWARD", false, true, true)]
    [InlineData("FULL", false, false, true)]
    [InlineData("BACKWARD_TRANSITIVE", false, false, false)]
    [InlineData("FORWARD_TRANSITIVE", false, false, false)]
    [InlineData("FULL_TRANSITIVE", false, false, false)]
    public async Task The_level_selects_directions_and_versions(string level, bool wider, bool narrower, bool same)
    {
        var api = In(level);
        await api.RegisterAsync("s", Text);
        Assert.Matches("TYPE_MISMATCH.*oldSchemaVersion: 1.*BACKWARD", await api.FailsAsync(40901, Post, Long));
        await api.ExpectAsync($"{Post}?force=true", Long, "{'version':2}");
        await api.ExpectAsync("PUT /config", $"{{'compatibility':'{level}'}}", "{}");
        foreach (var (body, expected) in new[] { (Body("'double'"), wider), (Int, narrower), (Long, same) })
        {
            var verdict = await api.ExpectAsync("POST /compatibility/subjects/s/versions", body, "{'messages':null}");
            Assert.Equal(expected, (bool)verdict["is_compatible"]!);
        }

        await api.ExpectAsync("POST /compatibility/subjects/s/versions/1?verbose=true", Text, "{'is_compatible':true,'messages':[]}");
    }

    [Fact]
    public async Task Modes_control_writes_and_imports()
    {
        var api = In("modes");
        await api.RegisterAsync("s", Int);
        await api.FailsAsync(42205, Post, Body("'long'", "'id':9"));
        await api.FailsAsync(42207, Post, Body("'int'", "'id':9"));
        await api.FailsAsync(42204, "PUT /mode", "{'mode':'other'}");
        await api.ExpectAsync("PUT /mode/s", "{'mode':'READONLY'}", "{'mode':'READONLY'}");
        await api.RegisterAsync("s", Int, "{'id':1}");
        await api.FailsAsync(42205, Post, Long);
        await api.FailsAsync(42205, "DELETE /subjects/s");
        await api.FailsAsync(42205, "PUT /config/s", "{}");
        await api.ExpectAsync("DELETE /mode?recursive=true", "{'mode':'READWRITE'}");
        await api.FailsAsync(40409, "GET /mode/s");
        await api.FailsAsync(42205, "PUT /mode", "{'mode':'IMPORT'}");
        await api.ExpectAsync("DELETE /subjects/s", "[1]");
        await api.ExpectAsync("PUT /mode", "{'mode':'IMPORT'}", "{}");
        await api.ExpectAsync("GET /subjects?deleted=true", "[]");
        await api.FailsAsync(42205, Post, Long);
        await api.RegisterAsync("s", Body("'long'", "'id':50,'version':7"), "{'id':50,'version':7}");
        await api.RegisterAsync("s", Body("'long'", "'id':40,'version':3"), "{'id':40,'version':3}");
        await api.FailsAsync(42205, Post, Body("'int'", "'id':50"));
        await api.FailsAsync(42205, Post, Body("'int'", "'id':60,'version':7"));
        await api.ExpectAsync("DELETE /mode", "{'mode':'IMPORT'}");
        await api.RegisterAsync("s", Body("'double'"), "{'id':51,'version':8}");
    }

    [Fact]
    public async Task Configs_merge_by_field_and_unqualified_reads_fall_back()
    {
        var (api, root) = (In("config"), new RegistryScript(clusters.Secured, "admin"));
        await api.RegisterAsync("only-here", Int);
        await api.FailsAsync(42203, "PUT /config", "{'compatibility':'SOME'}");
        await api.ExpectAsync("PUT /config", "{'compatibility':'FULL'}", "{}");
        await root.ExpectAsync("PUT /config/:.config:", "{'normalize':true}", "{'compatibility':null}");
        await api.ExpectAsync("GET /config/s?defaultToGlobal=true", "{'compatibilityLevel':'FULL','normalize':true}");
        await api.FailsAsync(40401, "DELETE /config/s");
        await api.ExpectAsync("PUT /config/s", "{'alias':'only-here'}", "{}");
        await api.ExpectAsync("GET /subjects/s/versions/1", "{'subject':':.config:only-here'}");
        await api.ExpectAsync("GET /schemas?subjectPrefix=s&aliases=true", "[{'aliases':[':.config:s']}]");
        await root.ExpectAsync("GET /subjects/only-here/versions/1/schema", "'int'");
        await root.ExpectAsync("GET /schemas/ids/1?subject=only-here", "{'subject':':.config:only-here'}");
    }

    [Fact]
    public async Task Null_removes_a_config_field()
    {
        var api = In("nulls");
        const string rules = "{'domainRules':[{'name':'r'}]}";
        string[] fields =
        [
            "'alias':'a'", "'normalize':true", "'validateFields':true", "'validateNewSchemas':false", "'compatibilityPolicy':'LENIENT'",
            "'compatibilityGroup':'major'", "'defaultMetadata':{'sensitive':['a']}", "'overrideMetadata':{'sensitive':['a']}",
            $"'defaultRuleSet':{rules}", $"'overrideRuleSet':{rules}",
        ];
        await api.ExpectAsync("PUT /config/s", $"{{'compatibility':'NONE',{string.Join(',', fields)}}}", "{}");
        foreach (var (index, field) in fields.Index())
        {
            await api.ExpectAsync("PUT /config/s", $"{{{field.Split(':')[0]}:null}}", "{}");
            await api.ExpectAsync("GET /config/s", $"{{{string.Join(',', fields[(index + 1)..].Append($"{field.Split(':')[0]}:null"))}}}");
        }

        await api.RegisterAsync("s", Int);
        await api.ExpectAsync("PUT /config/s", "{'compatibility':null}", "{}");
        await api.FailsAsync(40901, Post, Text);
    }

    [Theory]
    [InlineData("/mode/s")]
    [InlineData("/mode")]
    public async Task Null_removes_a_mode(string path)
    {
        var api = In($"null{path.Length}");
        await api.ExpectAsync($"PUT {path}", "{'mode':null}", "{'mode':null}");
        await api.ExpectAsync($"PUT {path}", "{'mode':'READONLY'}", "{}");
        await api.FailsAsync(42204, $"PUT {path}", "{}");
        await api.FailsAsync(42205, Post, Int);
        await api.ExpectAsync($"PUT {path}", "{'mode':null}", "{}");
        await api.RegisterAsync("s", Int);
    }

    [Fact]
    public async Task A_pattern_in_the_dialect_of_Java_can_only_be_imported()
    {
        var api = In("dialect");
        const string schema = @"{'pattern':'^\\p{Alnum}+$'}";
        await api.FailsAsync(42201, Post, Body(schema, "'schemaType':'JSON'"));
        await api.ExpectAsync("PUT /mode", "{'mode':'IMPORT'}", "{}");
        await api.RegisterAsync("s", Body(schema, "'schemaType':'JSON','id':7"), "{'id':7}");
    }

    [Fact]
    public async Task Metadata_and_rules_are_merged_and_inherited()
    {
        var api = In("contract");
        const string rules = "'ruleSet':{'domainRules':[{'name':'r','kind':'CONDITION','mode':'WRITE','type':'CEL'}]}";
        await api.ExpectAsync("PUT /config", "{'compatibilityGroup':'major','overrideMetadata':{'properties':{'team':'x'}}}", "{}");
        await api.FailsAsync(42210, Post, Body("'int'", rules.Replace("WRITE", "UPGRADE")));
        await api.RegisterAsync("s", Body("'int'", $"'metadata':{{'properties':{{'major':'1','team':'y'}}}},{rules}"));
        await api.RegisterAsync("s", Long, $"{{'metadata':{{'properties':{{'major':'1','team':'x'}}}},{rules}}}");
        await api.RegisterAsync("s", Long, "{'version':2}");
        await api.RegisterAsync("s", Body("'string'", "'metadata':{'properties':{'major':'2'}},'ruleSet':{}"), "{'version':3}");
        await api.FailsAsync(42201, Post, "{'version':9}");
        await api.RegisterAsync("s", "{'version':4}", "{'id':4,'metadata':{'properties':{'confluent:version':'4'}}}");
        await api.ExpectAsync("GET /subjects/s/metadata?key=major&value=1&key=team&value=x", "{'version':2}");
        await api.ExpectAsync("GET /schemas?ruleType=CEL", "[{'version':1},{'version':2}]");
    }

    [Theory]
    [InlineData("AVRO", "{'type':'record','name':'n.M','fields':[{'name':'f','type':'int','confluent:tags':['PII','X']}]}", "n.M.f")]
    [InlineData("JSON", "{'properties':{'f':{'confluent:tags':['PII','X']}}}", "object.f")]
    [InlineData(
        "PROTOBUF", "import 'confluent/meta.proto'; message M { optional int32 f = 1 [(confluent.field_meta).tags='PII']; }", "M.f")]
    public async Task Fields_can_be_tagged_and_reserved(string type, string schema, string path)
    {
        var api = In($"tags{type}");
        await api.RegisterAsync("s", Body(schema, $"'schemaType':'{type}'"));
        await api.ExpectAsync(
            "GET /schemas/ids/1?findTags=PII", $"{{'schemaTags':[{{'schemaEntity':{{'entityPath':'{path}'}},'tags':['PII']}}]}}");
        await api.ExpectAsync("PUT /config", "{'validateFields':true}", "{}");
        Assert.Contains("RESERVED_FIELD", await api.FailsAsync(40901, Post, "{'metadata':{'properties':{'confluent:reserved':'e, f'}}}"));
    }

    [Fact]
    public async Task Bad_input_gets_an_error_object()
    {
        var api = In("bad");
        string[] invalid =
        [
            "{}", "null", "[]", "{'schema':{}}", @"{'schema':'\ud800'}", Body("{"), Body(new string('[', 100_000)), new('[', 100_000),
            Body("'int'", "'schemaType':'XML'"), Body("'int'", "'references':[null]"), Body("'int'", "'references':[{}]"),
            Body(Record("A", "{'name':'f','type':'int','default':'x'}")),
        ];
        foreach (var body in invalid)
        {
            await api.FailsAsync(42201, Post, body);
        }

        await api.FailsAsync(400, Post, "{'schema");
        await api.FailsAsync(42209, Post, Body(new string(' ', 1_000_001)));
        await api.FailsAsync(42210, Post, Body("'int'", "'ruleSet':{'domainRules':[null]}"));
        await api.FailsAsync(42208, "POST /subjects/a%0Ab/versions", Int);
        await api.FailsAsync(42208, "POST /subjects/__GLOBAL/versions", Int);
        await api.FailsAsync(404, "GET /associations/resources/-/orders");
        await api.FailsAsync(40402, "POST /compatibility/subjects/s/versions/1", Int);
        await api.ExpectAsync("POST /compatibility/subjects/s/versions/latest", Int, "{'is_compatible':true}");
        await api.ExpectAsync("POST /compatibility/subjects/s/versions?verbose=true", Body("{"), "{'is_compatible':false}");
    }

    [Theory]
    [InlineData("text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", "application/vnd.schemaregistry.v1+json", "utf-8")]
    [InlineData("application/json", "application/json", "utf-16")]
    public async Task A_body_needs_no_content_type_and_may_have_a_byte_order_mark(string accept, string type, string charset)
    {
        var encoding = Encoding.GetEncoding(charset);
        var content = new ByteArrayContent([.. encoding.Preamble, .. encoding.GetBytes(Int.Replace('\'', '"'))]);
        using var response = await In("media").SendAsync(Post, content, accept);
        Assert.Equal(type, response.EnsureSuccessStatusCode().Content.Headers.ContentType!.MediaType);
    }

    [Fact]
    public async Task A_subject_has_the_permissions_of_its_topic()
    {
        var (admin, writer, reader) = (In("acls"), In("acls", "writer"), In("acls", "reader"));
        var referrer = Body(Record("B", "{'name':'a','type':'A'}"), "'references':[{'name':'A','subject':'common','version':1}]");
        await clusters.Secured.SettleAsync();
        await admin.RegisterAsync("common", Body(Record("A")));
        await writer.RegisterAsync("granted-key", Int, "{'id':2}");
        await reader.ExpectAsync("GET /schemas/ids/2/schema", "'int'");
        await reader.ExpectAsync("GET /subjects", "[':.acls:granted-key']");
        await reader.ExpectAsync("GET /config", "{'compatibilityLevel':'BACKWARD'}");
        Assert.DoesNotContain("common", await reader.FailsAsync(40301, "GET /schemas/ids/1"));
        await reader.FailsAsync(40301, "GET /subjects/common/versions/1");
        await reader.FailsAsync(40301, "POST /subjects/granted-key/versions", Long);
        await writer.FailsAsync(40301, "POST /subjects/granted-key/versions?force=true", Text);
        await writer.FailsAsync(40301, "POST /subjects/granted-value/versions", referrer);
        await writer.FailsAsync(40301, "DELETE /subjects/granted-key");
        await writer.FailsAsync(40301, "PUT /config/granted-key", "{}");
        await admin.ExpectAsync("PUT /config/granted", "{'alias':'common'}", "{}");
        await reader.FailsAsync(40301, "GET /subjects/granted/versions/1");
        await admin.RegisterAsync("granted-value", referrer);
        await reader.ExpectAsync("GET /subjects/common/versions/1", "{'id':1}");
    }

    [Fact]
    public async Task Concurrent_registrations_get_one_id_for_each_schema()
    {
        var api = In("race");
        var entries =
            await Task.WhenAll(Enumerable.Range(0, 32).Select(index => api.RegisterAsync($"s{index}", Body(Record($"R{index / 2}")))));
        var ids = entries.Select(static entry => (int)entry["id"]!).Chunk(2).Select(static pair => Assert.Single(pair.Distinct()));
        Assert.Equal(Enumerable.Range(1, 16), ids.Order());
    }

    private RegistryScript In(string context, string user = "admin") => InContext(clusters.Secured, context, user);
}
