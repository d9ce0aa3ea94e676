using ActorBroker.Coordination.ConsumerGroups;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

public sealed class TopicExpressionTests
{
    [Theory]
    [InlineData("orders.*", "orders", "orders-eu", "-my-orders")]
    [InlineData("a|bc", "a", "bc", "-abc")]
    [InlineData(@"\Qa.b\E.*", "a.b1", "-axb")]
    [InlineData("[[:alpha:]_]+", "ab_C", "-a1", "-a:")]
    [InlineData("(?P<first>x)[0-9]{2}", "x12", "-x1")]
    [InlineData(@"[a-z&&[]+", "a", "&[", "-A")]
    [InlineData(@"\pL+", "ab", "-12")]
    [InlineData("(?i)ORDERS", "orders", "Orders")]
    public void The_whole_name_has_to_match(string expression, params string[] names)
    {
        var parsed = TopicExpression.Parse(expression, out var problem);

        Assert.Null(problem);
        Assert.All(names, name => Assert.Equal(!name.StartsWith('-'), parsed!.Matches(name.TrimStart('-'))));
    }

    [Theory]
    [InlineData("a(")]
    [InlineData("[a")]
    [InlineData("*a")]
    [InlineData("a{2000}")]
    [InlineData(@"(a)\1")]
    [InlineData("(?=a)b")]
    [InlineData("(?>a)")]
    [InlineData(@"a\")]
    [InlineData("[[:letters:]]")]
    public void What_RE2_refuses_is_refused(string expression)
    {
        Assert.Null(TopicExpression.Parse(expression, out var problem));
        Assert.NotEmpty(problem!);
    }

    [Fact]
    public void An_expression_that_takes_for_ever_elsewhere_takes_no_time()
    {
        var evil = TopicExpression.Parse("(a*)*b", out _)!;

        Assert.False(evil.Matches(new string('a', 249)));
    }
}
