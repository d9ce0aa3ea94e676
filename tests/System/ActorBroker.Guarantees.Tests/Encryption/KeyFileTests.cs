using System.Text;
using ActorBroker.Configuration;
using ActorBroker.Model.Security;

namespace ActorBroker.Guarantees.Tests.Encryption;

public sealed class KeyFileTests : SecretSite
{
    private const string Key = "+/v7+/v7+/v7+/v7+/v7+/v7+/v7+/v7+/v7+/v7+/s=";

    /// <summary>Encrypted by Node.js from the format's description. Every release must read it.</summary>
    private const string Stored = "actorbroker-aes-gcm:b8fc5bb7754f:mBqTk0X3gJNFXQgVNLG+LuCXfVpGnfgNttbZkZiqTmJZPO7fC6NJ";

    [Theory]
    [InlineData("utf-8", $"{Key}\r\n\r\n")]
    [InlineData("utf-16", $"\r\n  {Key} \r\n")]
    [InlineData("utf-16BE", $"# March, for all nodes\r\"{Key}\" # current")]
    [InlineData("utf-32", $"{Key}\n{Key}")]
    [InlineData("ascii", "-_v7-_v7-_v7-_v7-_v7-_v7-_v7-_v7-_v7-_v7-_s")]
    [InlineData("ascii", "FBFBFBFBFBFBFBFBFBFBFBFBFBFBFBFBfbfbfbfbfbfbfbfbfbfbfbfbfbfbfbfb\n")]
    public void A_key_is_the_same_however_it_was_saved(string encoding, string text)
    {
        File.WriteAllText(PathOf("keys"), text, Encoding.GetEncoding(encoding));

        Assert.Equal(Password, Load($"encryption.keys-file={PathOf("keys")}").Decrypt(Stored, "a place"));
    }

    [Theory]
    [InlineData("\n# none yet\n", "contains no key")]
    [InlineData("\nc2hvcnQgc2VjcmV0", "line 2: expected 32 bytes in Base64 or hexadecimal, found 12 bytes")]
    [InlineData($"KEY={Key}", "Remove names and headings")]
    [InlineData($"{Key}\nnone", "must come first")]
    public void An_invalid_file_names_the_cause_and_no_key(string text, string cause)
    {
        File.WriteAllText(PathOf("keys"), text);

        var error = Assert.Throws<OptionsException>(() => Load($"encryption.keys-file={PathOf("keys")}"));

        Assert.Contains(cause, error.Message);
        Assert.DoesNotContain(text.Trim(), error.Message);
    }

    [Fact]
    public void A_variable_keeps_the_characters_that_HOCON_reserves()
    {
        var slashes = $"ab{new string('/', 40)}A=";
        var variables = new Dictionary<string, string> { ["ACTORBROKER__ENCRYPTION__KEYS"] = $"{slashes},{Key}" };

        var keys = OptionsLoader.Load(new SettingSources { Environment = variables }).Options.Encryption.Keys;

        Assert.Equal([IdOf(slashes), IdOf(Key)], keys.Ids);
    }

    [Fact]
    public void A_value_that_was_moved_or_cut_is_not_decrypted()
    {
        var keys = Load($"encryption.keys={Key}");

        Assert.Null(keys.TryDecrypt(Stored, "another place"));
        Assert.All(Enumerable.Range(33, Stored.Length - 33), length => Assert.Null(keys.TryDecrypt(Stored[..length], "a place")));
        Assert.NotEqual(keys.Encrypt(Password, "a place"), keys.Encrypt(Password, "a place"));
    }

    private static KeyRing Load(string setting) => OptionsLoader.Load(new SettingSources { Sets = [setting] }).Options.Encryption.Keys;
}
