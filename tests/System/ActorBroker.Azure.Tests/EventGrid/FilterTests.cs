using System.Text.Json.Nodes;

namespace ActorBroker.Azure.Tests.EventGrid;

[Collection(nameof(AzureClusters))]
public sealed class FilterTests(AzureClusters clusters)
{
    private const string Events = """
        [{'id':'a','subject':'/Shop/1.JPG','eventType':'Paid','eventTime':'2030-01-01','data':{'N':5,'s':'Red','b':true,'l':[1,'x']}},
         {'id':'b','subject':'/shop/2.png','eventType':'Sent','eventTime':'2030-01-01','data':{'n':7.5,'s':'green','b':false,'l':[2]}},
         {'id':'c','subject':'other','eventType':'Paid','eventTime':'2030-01-01','data':{'n':null}}]
        """;

    [Theory]
    [InlineData("'includedEventTypes':['paid']", "ac")]
    [InlineData("'includedEventTypes':['All']", "abc")]
    [InlineData("'subjectBeginsWith':'/shop'", "ab")]
    [InlineData("'subjectBeginsWith':'/shop','isSubjectCaseSensitive':true", "b")]
    [InlineData("'subjectEndsWith':'.jpg','includedEventTypes':['Paid','Sent']", "a")]
    public Task Types_and_subjects_select_events(string filter, string expected) => CheckAsync(filter, expected);

    [Theory]
    [InlineData("NumberLessThan", "data.n", "'value':7.5", "a")]
    [InlineData("NumberLessThanOrEquals", "Data.N", "'value':7.5", "ab")]
    [InlineData("NumberGreaterThan", "data.n", "'value':5", "b")]
    [InlineData("NumberGreaterThanOrEquals", "data.n", "'value':'5'", "ab")]
    [InlineData("NumberIn", "data.n", "'values':[1,5]", "a")]
    [InlineData("NumberNotIn", "data.n", "'values':[5]", "bc")]
    [InlineData("NumberInRange", "data.n", "'values':[[0,1],[6,7.5]]", "b")]
    [InlineData("NumberNotInRange", "data.n", "'values':[[5,6]]", "bc")]
    [InlineData("BoolEquals", "data.b", "'value':false", "b")]
    [InlineData("StringIn", "data.s", "'values':['RED','5']", "a")]
    [InlineData("StringNotIn", "data.s", "'values':['red']", "bc")]
    [InlineData("StringContains", "data.s", "'values':['RE']", "ab")]
    [InlineData("StringNotContains", "data.s", "'values':['ee']", "a")]
    [InlineData("StringBeginsWith", "Subject", "'values':['OTH']", "c")]
    [InlineData("StringNotBeginsWith", "data.s", "'values':['r']", "b")]
    [InlineData("StringEndsWith", "type", "'values':['NT']", "b")]
    [InlineData("StringNotEndsWith", "data.s", "'values':['N']", "a")]
    [InlineData("IsNullOrUndefined", "data.n", "", "c")]
    [InlineData("IsNotNull", "data.s", "", "ab")]
    [InlineData("NumberIn", "data.l", "'values':[1,2]", "")]
    [InlineData("NumberIn", "data.l", "'values':[1]", "a", true)]
    [InlineData("NumberNotIn", "data.l", "'values':[1]", "bc", true)]
    public Task An_operator_selects_events(string name, string key, string operand, string expected, bool searchesArrays = false) =>
        CheckAsync(
        $"'advancedFilters':[{{'operatorType':'{name}','key':'{key}',{operand}}}],'enableAdvancedFilteringOnArrays':'{searchesArrays}'",
            expected);

    [Theory]
    [InlineData("'includedEventTypes':['Paid']", "a")]
    [InlineData("'advancedFilters':[{'operatorType':'StringBeginsWith','key':'level','values':['5']}]", "a")]
    [InlineData("'advancedFilters':[{'operatorType':'StringBeginsWith','key':'data.level','values':['5']}]", "")]
    public Task A_CloudEvent_s_extensions_are_text_and_replace_no_attribute(string filter, string expected) => CheckAsync(
        filter, expected, "[{'specversion':'1.0','id':'a','source':'s','type':'Paid','eventtype':'old','level':55,'data':{'level':55}}]");

    private async Task CheckAsync(string filter, string expected, string events = Events)
    {
        await using var topic = await TestTopic.CreateAsync(clusters.Single);
        await topic.SubscribeAsync("some", $"'pull':true,'filter':{{{filter}}}");

        Assert.Equal(200, (await topic.PostAsync("@/api/events", events)).Status);

        var messages = (await topic.Management.GetAsync($"{topic.QueueOf("some")}/peek?count=10")).AsArray();
        Assert.Equal(expected, string.Concat(messages.Select(static one => JsonNode.Parse($"{one!["payload"]}")!["id"])));
        var exported = (await topic.Management.GetAsync("service-bus"))["event_grid"]!.AsArray()
            .Where(one => $"{one!["topic"]}" == topic.Name);
        var report = await topic.Management.ExpectAsync(200, "POST event-grid", $"[{string.Join(',', exported)}]");
        Assert.Equal(2, (int)report["unchanged"]!);
    }
}
