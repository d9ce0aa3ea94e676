using System.Text;
using System.Text.Json;
using static ActorBroker.Schemas.Tests.SchemaChecks;

namespace ActorBroker.Schemas.Tests;

public sealed class JsonQueryTests
{
    [Theory]
    [InlineData("$.a[1]", "{'x':{'a':0},'a':[[],{'b': 1}],'cut", "{'b': 1}")]
    [InlineData("$.a[-1]", "{'a':[1,'é']}", "'é'")]
    [InlineData("$[0]", "{'a':1}", "")]
    public void A_value_is_selected(string path, string json, string expected) =>
        Assert.Equal(Quoted(expected), Encoding.UTF8.GetString(JsonQuery.Parse(path).Find(Encoding.UTF8.GetBytes(Quoted(json)))));

    [Fact]
    public void Any_name_can_be_selected() => Assert.All(
        Enumerable.Range(0, 256).SelectMany(static code => new[] { $"{(char)code}", $"?{(char)code}\\{(char)code}" })
            .Concat(["", "😀", "\uffff"]),
        static name => Assert.Equal("1"u8, new JsonQuery([JsonStep.Property(name)])
            .Find(JsonSerializer.SerializeToUtf8Bytes(new Dictionary<string, int> { [name] = 1 }))));

    [Theory]
    [InlineData("$..*..*")]
    [InlineData("$[?@.a]")]
    public void Queries_with_several_results_are_rejected(string path) => Rejects("supported", () => JsonQuery.Parse(path));
}
