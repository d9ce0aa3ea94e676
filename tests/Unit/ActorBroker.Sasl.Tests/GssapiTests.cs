using System.Text;
using ActorBroker.Sasl.Gss;

namespace ActorBroker.Sasl.Tests;

/// <summary>The order of a login by Kerberos; with a realm and other people's clients tests/Suites/Interop tries it.</summary>
public sealed class GssapiTests
{
    private static readonly byte[] Ticket = "ticket of alice@R"u8.ToArray();

    [Fact]
    public void Both_sides_agree_that_Kerberos_protects_nothing_more()
    {
        var (mine, theirs) = (new Context(), new Context { Answer = "answer" });
        ISaslClient client = new GssapiClient(mine);
        var server = ServerOf(theirs);

        var step = server.Step(client.Respond([]));
        while (step.Identity is null)
        {
            Assert.Null(step.Refusal);
            step = server.Step(client.Respond(step.Answer));
        }

        Assert.Equal((new SaslIdentity("alice"), true, 0), (step.Identity, step.EndsUnanswered, step.Answer.Length));
        Assert.False(client.IsComplete);
        Assert.Empty(client.Respond(step.Answer));
        Assert.True(client.IsComplete && mine.IsGone && theirs.IsGone);
        Assert.NotNull(server.Step(Ticket).Refusal);
    }

    [Fact]
    public void A_client_that_wants_no_proof_gets_none()
    {
        var server = ServerOf(new Context());

        Assert.Equal("signed:\u0001\0\0\0"u8, server.Step(Ticket).Answer);
        Assert.NotNull(server.Step("signed:\u0001\0\0\0alice@R"u8).Identity);
    }

    [Theory]
    [InlineData("", "the client sent no ticket")]
    [InlineData("nonsense", "it is nonsense")]
    [InlineData("ticket of bob@S", "no rule matches the principal bob@S")]
    [InlineData("ticket of alice@R", "did not wait", "signed:\u0001\0\0\0")]
    [InlineData("ticket of alice@R", "not signed", "", "\u0001\0\0\0")]
    [InlineData("ticket of alice@R", "which was not offered", "", "signed:\u0002\0\0\0")]
    [InlineData("ticket of alice@R", "which was not offered", "", "signed:\u0001")]
    [InlineData("ticket of alice@R", "which was not offered", "", "signed:")]
    public void Who_says_something_else_is_refused(string first, string reason, params string[] others)
    {
        var context = new Context { Answer = "answer" };
        var server = ServerOf(context);

        var step = server.Step(Encoding.UTF8.GetBytes(first));
        foreach (var token in others)
        {
            Assert.Null(step.Refusal);
            step = server.Step(Encoding.UTF8.GetBytes(token));
        }

        Assert.Contains(reason, step.Refusal);
        Assert.True(context.IsGone);
        Assert.False(step.IsSilent);
        Assert.NotNull(server.Step(Ticket).Refusal);
    }

    [Fact]
    public void A_ticket_that_was_seen_before_is_refused_without_a_word_so_that_the_client_gets_another()
    {
        var step = ServerOf(new Context()).Step("again"u8);

        Assert.True(step.IsSilent);
        Assert.Contains("seen before", step.Refusal);
    }

    [Fact]
    public void A_client_does_not_go_on_with_a_server_that_proves_nothing()
    {
        var client = new GssapiClient(new Context());
        client.Respond([]);
        client.Respond("answer"u8);

        Assert.Throws<SaslException>(() => client.Respond("signed:\u0002\0\0\0"u8));
        Assert.Throws<SaslException>(() => client.Respond([]));
        Assert.False(client.IsComplete);
    }

    private static GssapiServer ServerOf(IGssContext context) => new(context, static principal => principal.EndsWith("@R", StringComparison.Ordinal) ? principal[..^2] : null);

    /// <summary>A side whose tickets are words.</summary>
    private sealed class Context : IGssContext
    {
        private const string OfTicket = "ticket of ";
        private const string Signed = "signed:";

        public string Answer { get; init; } = "";

        public bool IsEstablished { get; private set; }

        public string Client { get; private set; } = "";

        public bool IsGone { get; private set; }

        public byte[] Step(ReadOnlySpan<byte> token)
        {
            var text = Encoding.UTF8.GetString(token);
            if (text.Length == 0)
            {
                return Ticket;
            }

            IsEstablished = text == "answer" || text.StartsWith(OfTicket, StringComparison.Ordinal);
            Client = IsEstablished && text != "answer" ? text[OfTicket.Length..] : "";
            return IsEstablished ? Encoding.UTF8.GetBytes(Answer)
                : text == "again" ? throw new GssException("it was seen before", 0x96c73a22)
                : throw new GssException($"it is {text}");
        }

        public byte[] Wrap(ReadOnlySpan<byte> message) => [.. Encoding.UTF8.GetBytes(Signed), .. message];

        public byte[] Unwrap(ReadOnlySpan<byte> token) =>
            token.StartsWith("signed:"u8) ? token[Signed.Length..].ToArray() : throw new GssException("it is not signed");

        public void Dispose() => IsGone = true;
    }
}
