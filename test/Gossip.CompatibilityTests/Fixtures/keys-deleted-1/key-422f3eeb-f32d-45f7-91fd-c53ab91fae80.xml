<?xml version="1.0" encoding="utf-8"?>
<key id="422f3eeb-f32d-45f7-91fd-c53ab91fae80" version="1">
  <creationDate>2025-01-02T12:00:00Z</creationDate>
  <activationDate>2025-01-02T12:00:00Z</activationDate>
  <expirationDate>2026-12-25T23:15:08.825533Z</expirationDate>
  <descriptor deserializerType="Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel.AuthenticatedEncryptorDescriptorDeserializer, Microsoft.AspNetCore.DataProtection, Version=10.0.0.0, Culture=neutral, PublicKeyToken=adb9793829ddae60">
    <descriptor>
      <encryption algorithm="AES_256_CBC" />
      <validation algorithm="HMACSHA256" />
      <masterKey p4:requiresEncryption="true" xmlns:p4="http://schemas.asp.net/2015/03/dataProtection">
        <!-- Warning: the key below is in an unencrypted form. -->
        <value>mGXZtJCYgF+EnumWNKUV1tnFv9wQLT8hxCn8094ocO/jrqKAb2rrxo8GLaEPxGMObYrvYFpmH00OjcASK+PvqA==</value>
      </masterKey>
    </descriptor>
  </descriptor>
</key>