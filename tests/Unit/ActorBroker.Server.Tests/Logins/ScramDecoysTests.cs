using System.Collections.Immutable;
using System.Text.RegularExpressions;
using ActorBroker.Model.Security;
using ActorBroker.Sasl;
using ActorBroker.Server.Logins;

namespace ActorBroker.Server.Tests.Logins;

/// <summary>What a stranger is told of names that nobody has.</summary>
public sealed partial class ScramDecoysTests
{
    private const int Names = 200;

    private readonly ScramDecoys decoys = new("cluster and cookie");

    [Fact]
    public void They_have_the_iterations_of_those_who_are_there()
    {
        var users = Users(8192, 8192, 16384);

        Assert.Equal([8192, 16384], Looks(users).Select(static look => look.Iterations).Distinct().Order());
        Assert.Equal([ScramCredential.LeastIterations], Looks(Users()).Select(static look => look.Iterations).Distinct());
    }

    [Fact]
    public void Their_salts_look_as_those_of_kafkas_tools_and_ours()
    {
        var own = Enumerable.Range(0, Names).Select(_ => ScramKeys.CredentialOf(ScramMechanism.Sha256, "x").Salt);

        // A number of 130 bits: at most 26 digits, and then the first one is a one.
        Assert.All(own.Concat(Looks(Users(4096)).Select(static look => look.Salt)), static salt => Assert.Matches(OfNumber(), System.Text.Encoding.ASCII.GetString(salt)));
    }

    [Fact]
    public void Or_as_those_of_another_client_where_it_made_the_users()
    {
        var users = Users(4096).SetItem(("user-0", ScramMechanism.Sha256), new ScramCredential([.. Enumerable.Range(0, 64).Select(static i => (byte)(i * 4))], [1], [1], 4096));

        Assert.All(Looks(users), static look => Assert.Equal(64, look.Salt.Length));
    }

    [Fact]
    public void A_name_keeps_its_looks_when_others_get_passwords()
    {
        var (before, after) = (Looks(Users(4096, 8192)), Looks(Users(4096, 8192, 8192, 4096)));

        Assert.Equal(before.Select(static look => Convert.ToHexString(look.Salt)), after.Select(static look => Convert.ToHexString(look.Salt)));
        Assert.Equal(Names, before.Select(static look => Convert.ToHexString(look.Salt)).Distinct().Count());
    }

    private static ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> Users(params int[] iterations) => iterations
        .Select(static (count, index) => KeyValuePair.Create(($"user-{index}", ScramMechanism.Sha256), new ScramCredential(ScramKeys.SaltOf(new byte[16].Append((byte)200).ToArray()), [1], [1], count)))
        .ToImmutableDictionary();

    private List<(byte[] Salt, int Iterations)> Looks(ImmutableDictionary<(string User, ScramMechanism Mechanism), ScramCredential> users) =>
        [.. Enumerable.Range(0, Names).Select(index => decoys.OfName(users, ScramMechanism.Sha256, $"nobody-{index}"))];

    [GeneratedRegex("^(1[0-9a-z]{25}|[0-9a-z]{1,25})$")]
    private static partial Regex OfNumber();
}
