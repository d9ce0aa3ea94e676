using ActorBroker.Sasl.Gss;

namespace ActorBroker.Sasl;

/// <summary>
/// GSSAPI with Kerberos (RFC 4752). After the ticket both sides agree on what protects the rest of the connection: nothing is offered, since TLS does that. Like Kafka it takes no notice of whom
/// the client wants to be: the ticket alone says it.
/// </summary>
/// <param name="context">Of this login alone; disposed of at its end.</param>
/// <param name="userOf">The user's name of a principal; null when no rule makes one.</param>
internal sealed class GssapiServer(IGssContext context, Func<string, string?> userOf) : ISaslServer
{
    /// <summary>One byte of bits, one of them for no protection; then the longest message, which is zero where there is none.</summary>
    private const int ChoiceBytes = 4;
    private const byte NoProtection = 1;

    private State state;
    private string user = "";

    private enum State
    {
        Ticket,
        Thanks,
        Choice,
        Over,
    }

    public ValueTask<SaslStep> StepAsync(ReadOnlyMemory<byte> token, CancellationToken cancellation) => new(Step(token.Span));

    public SaslStep Step(ReadOnlySpan<byte> token)
    {
        var before = state;
        state = State.Over;
        try
        {
            return before switch
            {
                State.Ticket => Accept(token),
                State.Thanks when token.IsEmpty => Offer(),
                State.Thanks => SaslStep.Refuse("the client did not wait for the security layer offer"),
                State.Choice => Finish(token),
                _ => SaslStep.Refuse("received a token after authentication had finished"),
            };
        }
        catch (GssException problem)
        {
            var reason = $"Kerberos rejected {(before == State.Ticket ? "the ticket" : SaslStep.Shown(context.Client))}: {problem.Message}";
            return problem.IsTransient ? SaslStep.Drop(reason) : SaslStep.Refuse(reason);
        }
        finally
        {
            if (state == State.Over)
            {
                context.Dispose();
            }
        }
    }

    private SaslStep Accept(ReadOnlySpan<byte> token)
    {
        // Without a token the library would begin to negotiate about other mechanisms.
        if (token.IsEmpty)
        {
            return SaslStep.Refuse("the client sent no ticket");
        }

        var answer = context.Step(token);
        if (!context.IsEstablished)
        {
            return SaslStep.Refuse("the client requires more than one round trip to establish the security context");
        }

        if (userOf(context.Client) is not { Length: > 0 } name)
        {
            return SaslStep.Refuse(
                $"no rule matches the principal {SaslStep.Shown(context.Client)} (sasl.kerberos.principal-to-local-rules, Kafka: "
                + "sasl.kerberos.principal.to.local.rules)");
        }

        user = name;
        if (answer.Length == 0)
        {
            return Offer();
        }

        state = State.Thanks;
        return SaslStep.Continue(answer);
    }

    private SaslStep Offer()
    {
        var offer = context.Wrap([NoProtection, 0, 0, 0]);
        state = State.Choice;
        return SaslStep.Continue(offer);
    }

    private SaslStep Finish(ReadOnlySpan<byte> token)
    {
        var choice = context.Unwrap(token);
        return choice.Length >= ChoiceBytes && choice[0] == NoProtection
            ? SaslStep.AcceptWithoutAnswer(new SaslIdentity(user))
            : SaslStep.Refuse($"{SaslStep.Shown(context.Client)} requested a Kerberos security layer, which was not offered");
    }
}
