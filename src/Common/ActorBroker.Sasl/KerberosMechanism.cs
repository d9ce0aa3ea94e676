using ActorBroker.Model.Access;
using ActorBroker.Model.Options;
using ActorBroker.Sasl.Gss;

namespace ActorBroker.Sasl;

/// <summary>Logins by Kerberos, for which the machine needs MIT's library.</summary>
public static class KerberosMechanism
{
    /// <summary>Makes the server's side of logins.</summary>
    /// <exception cref="SaslException">The library is missing, or there are no keys.</exception>
    public static Func<ISaslServer> Serve(KerberosOptions options)
    {
        try
        {
            using var service = options.Principal is { } principal ? GssName.Of(principal, GssOid.Principal) : GssName.Of(options.ServiceName, GssOid.Service);
            var keys = GssCredential.OfService(options.KeyTab, service);
            var (rules, realm) = (KerberosRules.Parse(options.PrincipalToLocalRules), GssName.DefaultRealm());
            return () => new GssapiServer(new GssContext(keys), client => rules.Apply(client, realm));
        }
        catch (GssException problem)
        {
            throw new SaslException(
                $"no key found for {options.Principal ?? options.ServiceName + "/…"} in {options.KeyTab ?? "the default keytab"} "
                + $"(sasl.kerberos.keytab, sasl.kerberos.service-name): {problem.Message}");
        }
        catch (Exception problem) when (problem is DllNotFoundException or EntryPointNotFoundException)
        {
            throw Missing();
        }
    }

    /// <summary>Makes the client's side of one login. Asks for a ticket, which may take time.</summary>
    /// <exception cref="SaslException">There is none.</exception>
    internal static GssapiClient LogIn(KerberosLogin login)
    {
        // Tickets that are got by a key stay in memory, and serve the logins that follow.
        var cache = login.KeyTab is null ? login.TicketCache : $"MEMORY:{login.KeyTab}:{login.Principal}";
        try
        {
            using var client = login.Principal is { } principal ? GssName.Of(principal, GssOid.Principal) : null;
            return new GssapiClient(new GssContext(GssCredential.OfClient(cache, login.KeyTab, client), GssName.Of($"{login.Service}@{login.Host}", GssOid.Service)));
        }
        catch (GssException problem)
        {
            var source = login.KeyTab is { } keys ? $" with the key in {keys}" : "";
            throw new SaslException(
                $"{login.Principal ?? "The user"} failed to obtain a ticket{source} for {login.Service}/{login.Host}: {problem.Message}",
                problem.IsTransient);
        }
        catch (Exception problem) when (problem is DllNotFoundException or EntryPointNotFoundException)
        {
            throw Missing();
        }
    }

    private static SaslException Missing() => new(
        $"{SaslMechanisms.Gssapi} requires MIT Kerberos 1.11 or newer, but libgssapi_krb5.so.2 cannot be loaded. Install "
        + "libgssapi-krb5-2 on Debian and Ubuntu, or krb5-libs on Red Hat, Fedora and Alpine. Windows and macOS are not supported.");
}
