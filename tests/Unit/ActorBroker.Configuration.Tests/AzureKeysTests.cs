using ActorBroker.Model.Security;

namespace ActorBroker.Configuration.Tests;

public sealed class AzureKeysTests
{
    private const string Key = "a+b//c==";

    [Fact]
    public void Keys_from_all_sources_are_merged_and_hidden()
    {
        var sources = new SettingSources
        {
            Sets = [$"azure.keys.App={Key}"],
            Overrides = [$"azure.keys.reader={Key}"],
            Environment = new Dictionary<string, string> { ["ACTORBROKER__AZURE__KEYS__MY_JOB"] = Key },
        };

        var loaded = OptionsLoader.Load(sources);

        Assert.Equal(["App", "my-job", "reader"], loaded.Options.Azure.Keys.Keys.Order(StringComparer.Ordinal));
        Assert.All(loaded.Options.Azure.Keys.Values, static key => Assert.Equal(Key, key.Primary.Value));
        Assert.DoesNotContain(
            Key, Assert.Single(SettingsComparison.Compare(loaded, sources).Settings).ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_list_keeps_the_case_of_names_in_an_environment_variable()
    {
        var environment = new Dictionary<string, string> { ["ACTORBROKER__AZURE__KEYS"] = $"App:{Key},Other:x" };

        Assert.Equal(["App", "Other"], OptionsLoader.Load(new() { Environment = environment }).Options.Azure.Keys.Keys);
    }

    [Fact]
    public void A_key_can_have_rights_and_a_secondary_value_and_is_enough_for_plain()
    {
        string[] key = [$"azure.keys.app.primary={Key}", "azure.keys.app.secondary=old", "azure.keys.app.rights=send, Listen"];
        var loaded = OptionsLoader.Load(new() { Sets = [.. key, "listeners=SASL_PLAINTEXT://:9092", "sasl.enabled.mechanisms=PLAIN"] });

        Assert.Equal(new("app", new(Key), new("old"), KeyRights.Send | KeyRights.Listen), loaded.Options.Azure.FindKey("App"));
    }

    [Theory]
    [InlineData("azure.keys.a.secondary=hush")]
    [InlineData("azure.keys-file=missing.conf")]
    [InlineData("azure.keys.a.b=hush")]
    [InlineData("azure.keys.a=")]
    [InlineData("azure.keys=hush")]
    [InlineData("azure.keys=a:hush,A:hush")]
    public void An_invalid_key_is_reported_without_its_value(string assignment)
    {
        var problem = Assert.Single(Assert.Throws<OptionsException>(() => OptionsLoader.Load(new() { Sets = [assignment] })).Problems);

        Assert.Contains("azure.keys", problem, StringComparison.Ordinal);
        Assert.DoesNotContain("hush", problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_file_does_not_cut_a_key_at_a_comment()
    {
        var file = Path.GetTempFileName();
        var sources = new SettingSources { Sets = [$"azure.keys-file={file}"] };

        File.WriteAllText(file, "# see a//b\napp = \"ab//cd=\" // or x//y");
        Assert.Equal("ab//cd=", OptionsLoader.Load(sources).Options.Azure.FindKey("app")!.Primary.Value);
        File.WriteAllText(file, "\napp = ab//cd=");
        Assert.Contains("// in line 2", Assert.Throws<OptionsException>(() => OptionsLoader.Load(sources)).Problems[0]);
        File.Delete(file);
    }
}
