namespace ActorBroker.Sasl.Tests;

public sealed class OAuthBearerServerTests
{
    private readonly OAuthBearerServer server = new(new TokensOfAlice());

    [Theory]
    [InlineData("n,,\u0001auth=Bearer a.b.c\u0001\u0001")]
    [InlineData("n,a=alice,\u0001auth=bearer  a.b.c\u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer a.b.c\u0001traceId=1=2\u0001logicalCluster=x\u0001\u0001")]
    [InlineData("n,,\u0001host=localhost\u0001authority=x\u0001auth=Bearer a.b.c\u0001port=9092\u0001\u0001")]
    public async Task A_good_token_gets_in(string message) => Assert.Equal("alice", (await server.Step(message)).Identity?.Name);

    [Theory]
    [InlineData("n,a=bob,\u0001auth=Bearer a.b.c\u0001\u0001")]
    [InlineData("n,,\u0001auth=Basic a.b.c\u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer a.b.c\u0001")]
    [InlineData("n,,\u0001auth=Bearer a.b.c\u0001auth=Bearer d\u0001\u0001")]
    [InlineData("n,,\u0001auth=Bearer a.b.c\u0001k3y=1\u0001\u0001")]
    [InlineData("\u0001")]
    [InlineData("n,,\u0001auth=Basic d\u0001auth=Bearer a.b.c\u0001\u0001")]
    [InlineData("n,,\u0001host=auth=Bearer a.b.c\u0001\u0001")]
    public async Task What_is_not_in_order_is_refused(string message) => Assert.NotNull((await server.Step(message)).Refusal);

    [Fact]
    public async Task A_bad_token_is_answered_before_the_login_fails()
    {
        var answer = await server.Step("n,,\u0001auth=Bearer bad\u0001\u0001");
        Assert.Equal((null, """{"status":"invalid_token"}"""), (answer.Refusal, answer.Text()));

        // Not even a good one helps then.
        var end = await server.Step("n,,\u0001auth=Bearer a.b.c\u0001\u0001");

        Assert.Equal(("it is bad", """{"status":"invalid_token"}""", null), (end.Refusal, end.Message, end.Identity));
    }

    private sealed class TokensOfAlice : ITokenValidator
    {
        public ValueTask<TokenVerdict> ValidateAsync(string token, CancellationToken cancellation) => new(token == "a.b.c" ? new TokenVerdict(new SaslIdentity("alice")) : new TokenVerdict(null, "it is bad"));
    }
}
