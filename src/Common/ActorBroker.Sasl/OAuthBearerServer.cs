using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Sasl;

/// <summary>OAUTHBEARER (RFC 7628). A refused token is answered with the reason; the client confirms that, and only then the login fails.</summary>
public sealed partial class OAuthBearerServer(ITokenValidator validator) : ISaslServer
{
    private const string InvalidToken = """{"status":"invalid_token"}""";

    private const string OtherPairs = "((?!auth=)[A-Za-z]+=[^\u0001]*\u0001)*";
    private const string AuthPair = "auth=[Bb][Ee][Aa][Rr][Ee][Rr] +(?<token>[-_.~+/=a-zA-Z0-9]+)\u0001";

    private bool isOver;
    private string? refusal;

    public async ValueTask<SaslStep> StepAsync(ReadOnlyMemory<byte> token, CancellationToken cancellation)
    {
        if (refusal is not null)
        {
            return SaslStep.Refuse(refusal, InvalidToken);
        }

        if (isOver)
        {
            return SaslStep.Refuse("received a token after authentication had finished");
        }

        isOver = true;
        if (!ScramText.TryDecode(token.Span, out var message) || FirstMessage().Match(message) is not { Success: true } first)
        {
            return SaslStep.Refuse("the message is malformed");
        }

        var verdict = await validator.ValidateAsync(first.Groups["token"].Value, cancellation).ConfigureAwait(false);
        if (verdict.Identity is not { } identity)
        {
            refusal = verdict.Refusal ?? "the token is invalid";
            return SaslStep.Continue(Encoding.UTF8.GetBytes(InvalidToken));
        }

        if (first.Groups["id"] is { Success: true } id && (!ScramText.TryDecodeName(id.Value, out var name) || name != identity.Name))
        {
            return SaslStep.Refuse(
                $"the client requested the authorization id '{SaslStep.Shown(id.Value)}', but its token belongs to "
                + $"'{SaslStep.Shown(identity.Name)}'",
                "Authentication failed: Client requested an authorization id that is different from the token's principal name");
        }

        return SaslStep.Accept(identity, []);
    }

    /// <summary>The GS2 header, then key-value pairs in any order, exactly one of them <c>auth</c> (RFC 7628, 3.1).</summary>
    [GeneratedRegex("^n,(a=(?<id>[^,\u0001]+))?,\u0001" + OtherPairs + AuthPair + OtherPairs + "\u0001\\z", RegexOptions.ExplicitCapture)]
    private static partial Regex FirstMessage();
}
