namespace ActorBroker.Sasl.Tests;

/// <summary>What clients are told, in Kafka's words.</summary>
public sealed class PlainServerTests
{
    private readonly PlainServer server = new(new PlainUsers([KeyValuePair.Create("alice", "secret")]));

    [Theory]
    [InlineData("\0alice\0guess", "Authentication failed: Invalid username or password")]
    [InlineData("\0bob\0secret", "Authentication failed: Invalid username or password")]
    [InlineData("\0\0secret", "Authentication failed: username not specified")]
    [InlineData("\0alice\0", "Authentication failed: password not specified")]
    [InlineData("bob\0alice\0secret", "Authentication failed: Client requested an authorization id that is different from username")]
    [InlineData("alice\0secret", "Invalid SASL/PLAIN response: expected 3 tokens, got 2")]
    [InlineData("a\0b\0c\0d\0e", "Invalid SASL/PLAIN response: expected 3 tokens, got 4")]
    public async Task A_client_is_told_what_is_wrong(string token, string message) => Assert.Equal(message, (await server.Step(token)).Message);

    [Theory]
    [InlineData("\0alice\0secret")]
    [InlineData("alice\0alice\0secret")]
    public async Task Who_knows_the_password_gets_in(string token) => Assert.Equal("alice", (await server.Step(token)).Identity?.Name);
}
