using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class CanonicalTextTests
{
    private const string Hash = "{'type':'fixed','name':'Hash','namespace':'x','size':1}";

    /// <summary>The expected texts are those of Avro 1.12.1 for Java.</summary>
    [Theory]
    [InlineData("/* note */ { 'type': 'int', 'doc': 'dropped' }", "'int'")]
    [InlineData("{'z':1,'a':2,'z':3,'type':'int'}", "{'type':'int','z':3,'a':2}")]
    [InlineData("{'type':'int','n':[1.50,1e2,1e7,0.001,0.00012,-0,-0.0,12345678901234567890123,5e-324,1e999]}",
        "{'type':'int','n':[1.5,100.0,1.0E7,0.001,1.2E-4,0,-0.0,12345678901234567890123,4.9E-324,'Infinity']}")]
    [InlineData(@"{'type':'int','s':'\u00e9<\/\u001f\u000a\ud83d\ude00'}", @"{'type':'int','s':'é</\u001F\n😀'}")]
    [InlineData("{'aliases':['a.F','b.G','F'],'p':null,'default':'A','symbols':['A'],'doc':'','name':'a.E','type':'enum'}",
        "{'type':'enum','name':'E','namespace':'a','doc':'','symbols':['A'],'default':'A','p':null,'aliases':['F','b.G']}")]
    [InlineData("{'type':'error','name':'R','fields':[{'p':1,'aliases':['g'],'order':'IGNORE','default':'1','type':'float','name':'f'}]}",
        "{'type':'error','name':'R','fields':[{'name':'f','type':'float','default':1.0,'order':'ignore','aliases':['g'],'p':1}]}")]
    [InlineData("{'type':'record','name':'x.R','fields':[{'name':'a','type':'x.Hash'},{'name':'b','type':" + Hash + "}]}",
        "{'type':'record','name':'R','namespace':'x','fields':[{'name':'a','type':{'type':'fixed','name':'Hash','size':1}},"
        + "{'name':'b','type':'Hash'}]}")]
    [InlineData("{'type':'record','name':'x.R','fields':[{'name':'a','type':{'type':'fixed','name':'.F','size':0}}]}",
        "{'type':'record','name':'R','namespace':'x','fields':[{'name':'a','type':{'type':'fixed','name':'F','namespace':'','size':0}}]}")]
    public void Avro_text_matches_Java(string text, string expected) =>
        Assert.Equal(Quoted(expected), AvroSchema.Parse(Source(text)).Canonicalize(normalize: false));

    [Fact]
    public void Normalizing_Avro_sorts_properties_and_aliases() => Assert.Equal(
        Quoted("{'type':'enum','name':'E','symbols':['B','A'],'p':1,'q':{'a':2,'b':1},'aliases':['X','Y']}"),
        AvroSchema.Parse(Source("{'type':'enum','name':'E','symbols':['B','A'],'q':{'b':1,'a':2},'p':1,'aliases':['Y','X']}"))
            .Canonicalize(normalize: true));

    [Theory]
    [InlineData("['null','x.Hash']")]
    [InlineData("['null'," + Hash + "]")]
    public void Avro_references_are_inlined_only_when_resolved(string text)
    {
        var schema = AvroSchema.Parse(Source(text, ("x.Hash", Hash)));

        Assert.Equal(Quoted("['null','x.Hash']"), schema.Canonicalize(normalize: false));
        Assert.Equal(Quoted($"['null',{Hash}]"), schema.Render("resolved"));
        Assert.Null(schema.Render("serialized"));
    }

    [Theory]
    [InlineData(false, "{'title':'é+','enum':[1.50,1E+3,0.01,1E-7,{'b':1,'a':null}]}")]
    [InlineData(true, "{'enum':[1.50,1E+3,0.01,1E-7,{'a':null,'b':1}],'title':'é+'}")]
    public void Json_text_is_compact(bool normalize, string expected) => Assert.Equal(
        Quoted(expected),
        JsonValueSchema.Parse(Source("\ufeff{ 'title': 'é+',\r\n'enum': [1.50, 1e3, 1e-2, 0.0000001, {'b': 1, 'a': null}] }"))
            .Canonicalize(normalize));
}
