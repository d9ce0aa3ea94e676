using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// SaslAuthenticate, versions 0 to 2 (KIP-152), from 1 with the time after which the client has to log in again (KIP-368); and tokens that come without a request around them, after a handshake of version 0.
/// Errors: SASL_AUTHENTICATION_FAILED, and then the end of the connection; ILLEGAL_SASL_STATE when nobody is logging in.
/// </summary>
public sealed class SaslAuthenticateHandler : IApiHandler
{
    public ApiKey ApiKey => ApiKey.SaslAuthenticate;

    public short MinVersion => SaslAuthenticateRequest.MinVersion;

    public short MaxVersion => SaslAuthenticateRequest.MaxVersion;

    public IReadOnlyList<Need> Needs { get; } = [];

    public void Handle(RequestContext context)
    {
        if (context.IsRaw)
        {
            _ = TakeAsync(context, context.Connection.Sasl!, context.Body);
            return;
        }

        var request = new SaslAuthenticateRequest();
        var reader = context.OpenBody();
        request.Read(ref reader, context.ApiVersion);
        if (context.Connection.Sasl is { TakesTokens: true } login)
        {
            _ = TakeAsync(context, login, request.AuthBytes);
        }
        else
        {
            context.Complete(new SaslAuthenticateResponse { ErrorCode = ErrorCode.IllegalSaslState, ErrorMessage = "SaslAuthenticate request received after successful authentication" });
        }
    }

    private static async Task TakeAsync(RequestContext context, SaslConversation login, ReadOnlyMemory<byte> token)
    {
        try
        {
            var answer = await login.TakeAsync(token, context.Connection.Stopping).ConfigureAwait(false);
            if (answer.Principal is { } user && context.Connection.Authentication is null)
            {
                var excess = context.CountConnectionFor(user);
                answer = answer with { Refusal = excess, Message = excess };
            }

            if (answer.Refusal is { } reason)
            {
                context.EndLogin(
                    context.IsRaw || answer.Message is null ? null : new SaslAuthenticateResponse { ErrorCode = ErrorCode.SaslAuthenticationFailed, ErrorMessage = answer.Message }, reason);
                return;
            }

            if (answer.Principal is { } principal)
            {
                context.LogIn(principal, answer.Authentication!);
            }

            if (context.IsRaw && answer.EndsUnanswered)
            {
                context.CompleteWithoutResponse();
            }
            else if (context.IsRaw)
            {
                context.CompleteRaw(answer.Token.Span);
            }
            else
            {
                context.Complete(new SaslAuthenticateResponse { AuthBytes = answer.Token, SessionLifetimeMs = answer.SessionLifetimeMs });
            }
        }
        catch (Exception error)
        {
            // Nobody could be asked who the client is, which is not the client's fault: it may try again.
            context.Fail(error);
        }
    }
}
