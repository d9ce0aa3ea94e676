using ActorBroker.Sasl.Gss;

namespace ActorBroker.Sasl;

/// <summary>GSSAPI with Kerberos (RFC 4752).</summary>
internal sealed class GssapiClient : ISaslClient
{
    private const byte NoProtection = 1;

    private readonly IGssContext context;
    private readonly byte[] ticket;
    private State state;

    /// <summary>Gets the ticket, which may take time.</summary>
    /// <exception cref="GssException">There is none.</exception>
    public GssapiClient(IGssContext context)
    {
        this.context = context;
        ticket = context.Step([]);
    }

    private enum State
    {
        Begins,
        Ticket,
        Chosen,
        Over,
    }

    public string Mechanism => SaslMechanisms.Gssapi;

    public bool IsComplete { get; private set; }

    public byte[] Respond(ReadOnlySpan<byte> challenge)
    {
        var before = state;
        state = State.Over;
        try
        {
            return before switch
            {
                State.Begins => Next(ticket),
                State.Ticket when !context.IsEstablished => Next(context.Step(challenge)),
                State.Ticket => Choose(challenge),
                State.Chosen when challenge.IsEmpty => End(),
                _ => throw new SaslException($"The server sent an invalid {Mechanism} response."),
            };
        }
        catch (GssException problem)
        {
            throw new SaslException($"The server failed to authenticate itself: {problem.Message}.");
        }
    }

    private byte[] Next(byte[] token)
    {
        state = State.Ticket;
        return token;
    }

    private byte[] Choose(ReadOnlySpan<byte> offer)
    {
        if (context.Unwrap(offer) is not [var offered, _, _, _] || (offered & NoProtection) == 0)
        {
            throw new SaslException("The server requires a Kerberos security layer, which is not supported; use TLS.");
        }

        state = State.Chosen;
        return context.Wrap([NoProtection, 0, 0, 0]);
    }

    private byte[] End()
    {
        IsComplete = true;
        context.Dispose();
        return [];
    }
}
