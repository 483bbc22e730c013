namespace Gossip.AspNetCore.Settings;

/// <summary>Where an application runs. It decides what the node does without settings.</summary>
internal enum Place
{
    /// <summary>The key and the way to the others have to be set.</summary>
    Production,

    /// <summary>The instances that one user starts from one folder find each other.</summary>
    Development,

    /// <summary>The instance finds no others, unless the test says how, and leaves no files.</summary>
    Test,

    /// <summary>The instance finds no others.</summary>
    Alone,
}
