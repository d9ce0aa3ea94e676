using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// SaslHandshake, versions 0 and 1 (KIP-43, KIP-152): begins a login, or another one on the same connection when its session has an end (KIP-368). After version 0 tokens come without requests around them.
/// Errors: UNSUPPORTED_SASL_MECHANISM with those that there are, and then the end of the connection; ILLEGAL_SASL_STATE where nobody logs in, or not now.
/// </summary>
public sealed class SaslHandshakeHandler() : ApiHandler<SaslHandshakeRequest>(SaslHandshakeRequest.MinVersion, SaslHandshakeRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [];

    protected override void Handle(RequestContext context, SaslHandshakeRequest request)
    {
        var login = context.Connection.Sasl;
        var result = login?.Begin(request.Mechanism, isRaw: context.ApiVersion == 0) ?? HandshakeResult.IllegalState;
        var response = new SaslHandshakeResponse
        {
            ErrorCode = result switch
            {
                HandshakeResult.Accepted => ErrorCode.None,
                HandshakeResult.UnsupportedMechanism => ErrorCode.UnsupportedSaslMechanism,
                _ => ErrorCode.IllegalSaslState,
            },
            Mechanisms = result == HandshakeResult.IllegalState ? [] : [.. login!.Mechanisms],
        };
        if (result is HandshakeResult.Accepted or HandshakeResult.IllegalState)
        {
            context.Complete(response);
        }
        else
        {
            context.EndLogin(result == HandshakeResult.Closed ? null : response,
                "the client requested a mechanism that is not enabled (sasl.enabled.mechanisms)");
        }
    }
}
